package console

import (
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

// ChangePrinter prints a line for each change in the state of a lock. Goroutines may share it.
type ChangePrinter struct {
	w      io.Writer
	format string

	mu      sync.Mutex // guards changes, and keeps the lines in order
	changes status.Changes
}

// removedLock is the JSON object for a lock that is no longer watched, because its database was dropped.
type removedLock struct {
	Target  string    `json:"target"`
	Datname string    `json:"datname"`
	Lock    string    `json:"lock"`
	Removed bool      `json:"removed"` // always true
	At      time.Time `json:"at"`
}

// NewChangePrinter returns a ChangePrinter that writes to w: JSON if format is json, otherwise text.
func NewChangePrinter(w io.Writer, format string) *ChangePrinter {
	return &ChangePrinter{w: w, format: format}
}

// Print receives the state of all locks of a target after a poll. It prints the locks that changed since the last call.
func (c *ChangePrinter) Print(at time.Time, target string, locks []status.Lock) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	at = at.UTC()
	changed, removed := c.changes.Update(target, locks)

	for _, lock := range changed {
		lock.At = &at
		if err := c.print(at, lock, lock.String()); err != nil {
			return err
		}
	}

	for _, r := range removed {
		if err := c.print(at, removedLock{target, r.Datname, r.Lock, true, at}, r.String()); err != nil {
			return err
		}
	}

	return nil
}

// print prints one line.
func (c *ChangePrinter) print(at time.Time, object any, text string) (err error) {
	if c.format == "json" {
		err = json.NewEncoder(Writer{c.w}).Encode(object)
	} else {
		_, err = fmt.Fprintf(c.w, "%s  %s\n", at.Format("2006-01-02T15:04:05.000Z07:00"), escapeLine(text))
	}
	if err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

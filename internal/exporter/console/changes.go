package console

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

// ChangePrinter prints a line for each change in the state of a lock. Goroutines may share it.
type ChangePrinter struct {
	w      io.Writer
	format string

	mu      sync.Mutex                   // guards printed, and keeps the lines in order
	printed map[string]map[lockID]string // last printed text of each lock, by target
}

// lockID identifies a lock in a database. While a target is down, datname is empty.
type lockID struct{ lock, datname string }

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
	return &ChangePrinter{w: w, format: format, printed: make(map[string]map[lockID]string)}
}

// Print receives the state of all locks of a target after a poll. It prints the locks that changed since the last call.
func (c *ChangePrinter) Print(at time.Time, target string, locks []status.Lock) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	at = at.UTC()
	last, current := c.printed[target], make(map[lockID]string)
	isUp := true
	for _, lock := range locks {
		id, text := lockID{lock.Lock, lock.Datname}, lock.String()
		current[id] = text
		isUp = isUp && lock.Datname != ""
		if last[id] != text {
			lock.At = &at
			if err := c.print(at, lock, text); err != nil {
				return err
			}
		}
	}
	var removed []lockID
	for id := range last {
		if _, there := current[id]; there || id.datname == "" {
			continue
		}
		if isUp {
			removed = append(removed, id)
		} else {
			current[id] = "" // print it again when the target is up
		}
	}
	slices.SortFunc(removed, func(a, b lockID) int {
		return cmp.Or(cmp.Compare(a.lock, b.lock), cmp.Compare(a.datname, b.datname))
	})
	for _, id := range removed {
		text := fmt.Sprintf("%s %s %s: no longer watched", target, id.lock, id.datname)
		if err := c.print(at, removedLock{target, id.datname, id.lock, true, at}, text); err != nil {
			return err
		}
	}
	c.printed[target] = current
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

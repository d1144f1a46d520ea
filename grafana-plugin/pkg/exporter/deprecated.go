package exporter

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"
)

// Values of Event.Name.
//
// Deprecated: Poll [Client.Locks].
const (
	LockEvent         = "lock"         // with a Lock
	TermEvent         = "term"         // with a Term
	RemovedEvent      = "removed"      // with a Removed
	ResetEvent        = "reset"        // the state of each lock follows
	ConnectedEvent    = "connected"    // from the client, without an ID
	DisconnectedEvent = "disconnected" // from the client, with an Err
)

const (
	maxSilence             = 45 * time.Second // three heartbeats of the exporter
	minBackoff, maxBackoff = 250 * time.Millisecond, 15 * time.Second
)

// Event is a message of /api/v1/events.
//
// Deprecated: Poll [Client.Locks].
type Event struct {
	ID   string
	Name string
	Data json.RawMessage
	Err  error
}

// Removed is a lock or a target that is no longer watched. An empty name means all.
//
// Deprecated: Poll [Client.Locks].
type Removed struct {
	Target  string `json:"target"`
	Datname string `json:"datname"`
	Lock    string `json:"lock"`
}

// Events passes a ConnectedEvent to take, and then the events after lastID. It returns an error when take fails, or
// when ctx or the stream ends. The Timeout of the HTTP client does not apply.
//
// Deprecated: Poll [Client.Locks].
func (c *Client) Events(ctx context.Context, f Filter, lastID string, take func(Event) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watchdog := time.AfterFunc(maxSilence, func() { cancel(fmt.Errorf("no heartbeat within %v", maxSilence)) })
	defer watchdog.Stop()
	response, err := c.openEvents(ctx, f, lastID)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	lines, fields := bufio.NewScanner(response.Body), make(map[string]string)
	lines.Buffer(nil, 1<<20)
	for err = take(Event{Name: ConnectedEvent}); err == nil && lines.Scan(); watchdog.Reset(maxSilence) {
		if name, value, _ := strings.Cut(lines.Text(), ":"); name == "id" || name == "event" || name == "data" {
			fields[name] = strings.TrimPrefix(value, " ")
		}
		if lines.Text() != "" {
			continue
		}
		event := Event{ID: fields["id"], Name: fields["event"], Data: json.RawMessage(fields["data"])}
		clear(fields)
		var about Removed // all events have these fields
		if json.Unmarshal(event.Data, &about) == nil && f.selects(about.Target, about.Datname, about.Lock) {
			err = take(event)
		}
	}
	if err != nil {
		return err
	}
	return fmt.Errorf("exporter: read events: %w", cmp.Or(context.Cause(ctx), lines.Err(), io.ErrUnexpectedEOF))
}

func (c *Client) openEvents(ctx context.Context, f Filter, lastID string) (*http.Response, error) {
	const path = "api/v1/events"
	address := c.base.JoinPath(path)
	address.RawQuery = f.query().Encode()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), http.NoBody)
	if err != nil {
		return nil, fmt.Errorf("exporter: %w", err)
	}
	request.Header.Set("Accept", "text/event-stream")
	if lastID != "" {
		request.Header.Set("Last-Event-ID", lastID)
	}
	patient := *c.http
	patient.Timeout = 0
	return send(&patient, request, path)
}

// Follow sends events to the channel until ctx ends. After an error, it sends one DisconnectedEvent, reconnects with a
// backoff, and continues after its last event.
//
// Deprecated: Poll [Client.Locks].
func (c *Client) Follow(ctx context.Context, f Filter, events chan<- Event) {
	lastID, lastName, backoff := "", "", minBackoff
	forward := func(event Event) error {
		if lastName = event.Name; event.ID != "" {
			lastID, backoff = event.ID, minBackoff
		}
		select {
		case events <- event:
		case <-ctx.Done():
		}
		return ctx.Err()
	}
	pause := time.NewTimer(backoff)
	defer pause.Stop()
	for ; ctx.Err() == nil; backoff = min(2*backoff, maxBackoff) {
		if err := c.Events(ctx, f, lastID, forward); ctx.Err() == nil && lastName != DisconnectedEvent {
			_ = forward(Event{Name: DisconnectedEvent, Err: err}) // the loop checks ctx
		}
		pause.Reset(backoff - rand.N(backoff/2))
		select {
		case <-pause.C:
		case <-ctx.Done():
		}
	}
}

package web

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

const (
	// keptEvents is how far a client can fall behind. It is enough for a handover on each of 5,000 targets.
	keptEvents = 16 << 10
	maxStreams = 500
)

// Events is the log of changes behind the deprecated /api/v1/events. It does no work until the first client comes.
type Events struct {
	prefix   string // of each ID; another process has another one
	streams  semaphore
	closed   chan struct{}
	close    sync.Once
	start    sync.Once
	isActive atomic.Bool

	mu      sync.Mutex // guards the fields below
	changes status.Changes
	noted   map[string]bool // targets that were polled during the start; nil after it
	log     []event         // oldest first; an event never changes
	last    int             // number of the newest event
	added   chan struct{}   // closed and replaced at each event
}

// event is a message of the stream. An empty name means that it concerns all.
type event struct{ target, datname, lock, text string }

// NewEvents returns an empty log.
func NewEvents() *Events {
	return &Events{
		prefix: rand.Text() + "-", streams: make(semaphore, maxStreams), noted: make(map[string]bool),
		closed: make(chan struct{}), added: make(chan struct{}),
	}
}

// Note adds what a poll has changed. It never waits for a client.
func (e *Events) Note(target status.Target, s lockwatch.Snapshot) {
	if !e.isActive.Load() {
		return
	}

	var page history.Page
	for _, term := range s.Changes {
		page.Terms = append(page.Terms, history.Entry{Target: target.Name, Term: term})
	}

	target.Snapshot = func() lockwatch.Snapshot { return s }
	terms := status.NewTermsResponse(page, []status.Target{target}).Terms
	locks := target.LockStates(s)

	e.mu.Lock()
	defer e.mu.Unlock()

	if e.noted != nil {
		e.noted[target.Name] = true
	}

	changed, removed := e.changes.Update(target.Name, locks)
	for _, t := range terms {
		e.add(event{t.Target, t.Datname, t.Lock, eventText("term", t)})
	}
	for _, l := range changed {
		e.add(lockEvent(l))
	}
	for _, r := range removed {
		e.add(event{r.Target, r.Datname, r.Lock, eventText("removed", r)})
	}
}

// Remove adds that a target is no longer watched.
func (e *Events) Remove(target string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.changes.Update(target, nil)
	e.add(event{target: target, text: eventText("removed", status.Removed{Target: target})})
}

// Close ends all streams, and refuses new ones.
func (e *Events) Close() { e.close.Do(func() { close(e.closed) }) }

func lockEvent(l status.Lock) event { return event{l.Target, l.Datname, l.Lock, eventText("lock", l)} }

func eventText(name string, data any) string {
	text, _ := json.Marshal(data) // the types of the API have no invalid values
	return fmt.Sprintf("event: %s\ndata: %s\n\n", name, text)
}

// add appends an event. The caller holds mu.
func (e *Events) add(next event) {
	e.log = append(e.log[max(0, len(e.log)+1-keptEvents):], next)
	e.last++
	close(e.added)
	e.added = make(chan struct{})
}

// activate makes Note record what differs from the current state.
func (e *Events) activate(targets func() []status.Target) {
	e.start.Do(func() {
		e.isActive.Store(true)

		states := make(map[string][]status.Lock)
		for _, target := range targets() {
			states[target.Name] = target.LockStates(target.Snapshot())
		}

		e.mu.Lock()
		defer e.mu.Unlock()

		for target, locks := range states {
			if !e.noted[target] {
				e.changes.Update(target, locks)
			}
		}
		e.noted = nil
	})
}

// find returns the number of the event with this ID. If a client cannot continue there, it returns the newest number
// and false.
func (e *Events) find(id string) (int, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	digits, isOurs := strings.CutPrefix(id, e.prefix)
	if n, err := strconv.Atoi(digits); isOurs && err == nil && n <= e.last && n >= e.last-len(e.log) {
		return n, true
	}
	return e.last, false
}

// after returns a few events that follow number n, and a channel that the next new event closes. The channel is nil
// if those events are no longer kept.
func (e *Events) after(n int) ([]event, <-chan struct{}) {
	e.mu.Lock()
	defer e.mu.Unlock()
	first := len(e.log) - (e.last - n)
	if first < 0 {
		return nil, nil
	}
	const few = 50
	return e.log[first:min(first+few, len(e.log))], e.added
}

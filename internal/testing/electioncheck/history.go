// Package electioncheck checks that an election kept its guarantees.
//
// A [History] records the events of all replicas and of the server. They can run in a testing/synctest bubble, or as
// processes on a real PostgreSQL. [History.Check] lists the guarantees and returns an error for each violation.
package electioncheck

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// History is a list of events. The zero value is ready to use. Safe for concurrent use.
type History struct {
	// Sink receives each event as a line of JSON before Record returns. Set it in a child process, and pass its output to
	// Merge. Nil means no output.
	Sink io.Writer

	mu     sync.Mutex // guards events
	events []Event
}

// Record adds an event. You can record events in any order. Events with the same time keep the order in which you
// record them.
func (h *History) Record(e Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if e.At.IsZero() {
		e.At = time.Now()
	}
	e.At = e.At.Round(0) // processes do not share a monotonic clock
	h.events = append(h.events, e)
	if h.Sink != nil {
		_ = json.NewEncoder(h.Sink).Encode(e) // fails only after the test has ended
	}
}

// Merge records the events from the Sink of another History, until r ends. It ignores an incomplete last line, because
// the other process may have been killed.
func (h *History) Merge(r io.Reader) error {
	for decoder := json.NewDecoder(r); ; {
		var e Event
		err := decoder.Decode(&e)
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return nil
		case err != nil:
			return fmt.Errorf("electioncheck: merge events: %w", err)
		}
		h.Record(e)
	}
}

// Events returns a copy of all events, in the order of recording.
func (h *History) Events() []Event {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.events)
}

// BeginFault records the start of a fault. The returned function records its end. For a [ServerRestart], replica is "".
func (h *History) BeginFault(replica string, fault Fault) (end func()) {
	h.Record(Event{Kind: FaultBegan, Replica: replica, Fault: fault})
	return func() { h.Record(Event{Kind: FaultEnded, Replica: replica, Fault: fault}) }
}

// Registerer returns a Registerer that records when terms begin and end. Use it in the Config of the replica's elector.
// It returns an existing gauge to leader.New, and the elector sets this gauge at each change.
func (h *History) Registerer(replica string) prometheus.Registerer {
	record := func(kind Kind) { h.Record(Event{Kind: kind, Replica: replica}) }
	return registry{termGauge{prometheus.NewGauge(prometheus.GaugeOpts{Name: "leading"}), record}}
}

// registry reports that the elector's gauge is already registered. It ignores other collectors.
type registry struct{ gauge termGauge }

func (r registry) Register(c prometheus.Collector) error {
	if g, ok := c.(prometheus.Gauge); ok && strings.Contains(g.Desc().String(), `"plexsphere_background_leader"`) {
		return prometheus.AlreadyRegisteredError{ExistingCollector: r.gauge, NewCollector: c}
	}
	return nil
}

func (r registry) MustRegister(collectors ...prometheus.Collector) {
	for _, c := range collectors {
		if err := r.Register(c); err != nil {
			panic(err)
		}
	}
}

func (registry) Unregister(prometheus.Collector) bool { return false }

// termGauge records a term's start when it is set to 1, and its end when it is set to 0.
type termGauge struct {
	prometheus.Gauge
	record func(Kind)
}

func (g termGauge) Set(value float64) {
	kind := TermEnded
	if value == 1 {
		kind = TermBegan
	}
	g.record(kind)
}

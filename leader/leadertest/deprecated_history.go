package leadertest

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
	"github.com/plexsphere/leader-exporter/leader"
)

// History records an election, so that Check can judge it. The zero value is ready to use. Safe for concurrent use.
//
// Deprecated: This project tests the election itself. Test your own code with [Elector] or [Server].
type History struct {
	// Sink receives each event as a line of JSON, for Merge in another process. Optional.
	Sink io.Writer

	units atomic.Uint64

	mu      sync.Mutex // guards the fields below
	events  []Event
	sinkErr error
}

// Record adds an event, in any order. If At is zero, it happens now.
func (h *History) Record(e Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if e.At = e.At.Round(0); e.At.IsZero() {
		e.At = time.Now().Round(0)
	}
	h.events = append(h.events, e)
	if h.Sink != nil && h.sinkErr == nil {
		h.sinkErr = json.NewEncoder(h.Sink).Encode(e)
	}
}

// Events returns a copy of the events, in the order of recording.
func (h *History) Events() []Event {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.events)
}

// Merge records what another History wrote to its Sink. It ignores an incomplete last line.
func (h *History) Merge(r io.Reader) error {
	for lines, number := bufio.NewReader(r), 1; ; number++ {
		var e Event
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil && (json.Unmarshal(line, &e) != nil || e.At.IsZero() || e.Kind == "") {
			err = fmt.Errorf("line %d is not an event", number)
		}
		if err != nil {
			return fmt.Errorf("leadertest: merge events: %w", err)
		}
		h.Record(e)
	}
}

// Registerer returns a Registerer for the replica's elector. It records when terms begin and end.
func (h *History) Registerer(replica string) prometheus.Registerer {
	var leads atomic.Bool
	return electioncheck.OnTerm(func(kind electioncheck.Kind) {
		if began := kind == electioncheck.TermBegan; leads.Swap(began) != began {
			h.Record(Event{Kind: Kind(kind), Replica: replica})
		}
	})
}

// Do calls elector.Do, and records fn as a unit of work.
func (h *History) Do(ctx context.Context, elector *leader.Elector, replica string, fn func(context.Context) error,
) (bool, error) {
	return elector.Do(ctx, func(term context.Context) error {
		fence, _ := leader.FenceFrom(term)
		defer h.UnitBegan(replica, fence)()
		return fn(term)
	})
}

// UnitBegan records the start of work that only the leader may do. The returned function records its end.
func (h *History) UnitBegan(replica string, fence uint64) (ended func()) {
	unit := h.units.Add(1)
	h.Record(Event{Kind: UnitBegan, Replica: replica, Unit: unit, Fence: fence})
	return func() { h.Record(Event{Kind: UnitEnded, Replica: replica, Unit: unit}) }
}

// Started records that the replica joins the election.
func (h *History) Started(replica string) { h.Record(Event{Kind: ProcessStarted, Replica: replica}) }

// Ended records the end of the replica's process.
func (h *History) Ended(replica string) { h.Record(Event{Kind: ProcessEnded, Replica: replica}) }

// TermBegan records the start of a term, or the fence of the current one.
func (h *History) TermBegan(replica string, fence uint64) {
	h.Record(Event{Kind: TermBegan, Replica: replica, Fence: fence})
}

// TermEnded records the end of a term.
func (h *History) TermEnded(replica string) { h.Record(Event{Kind: TermEnded, Replica: replica}) }

// IncrementTried records an attempt to set the counter.
func (h *History) IncrementTried(replica string, value int64) {
	h.Record(Event{Kind: IncrementTried, Replica: replica, Value: value})
}

// Incremented records that an attempt succeeded.
func (h *History) Incremented(replica string, value int64) {
	h.Record(Event{Kind: Incremented, Replica: replica, Value: value})
}

// IncrementRefused records that an attempt failed.
func (h *History) IncrementRefused(replica string, value int64) {
	h.Record(Event{Kind: IncrementRefused, Replica: replica, Value: value})
}

// CounterRead records the final value of the counter.
func (h *History) CounterRead(value int64) { h.Record(Event{Kind: CounterRead, Value: value}) }

// LockGranted records that a backend got the lock. replica is empty if it is unknown.
func (h *History) LockGranted(pid uint32, replica string) {
	h.Record(Event{Kind: LockGranted, PID: pid, Replica: replica})
}

// LockReleased records that a backend lost the lock.
func (h *History) LockReleased(pid uint32) { h.Record(Event{Kind: LockReleased, PID: pid}) }

// FaultBegan records the start of a fault.
func (h *History) FaultBegan(replica string, fault Fault) {
	h.Record(Event{Kind: FaultBegan, Replica: replica, Fault: fault})
}

// FaultEnded records the end of a fault.
func (h *History) FaultEnded(replica string, fault Fault) {
	h.Record(Event{Kind: FaultEnded, Replica: replica, Fault: fault})
}

// ServerDown records the start of a ServerRestart.
func (h *History) ServerDown() { h.FaultBegan("", ServerRestart) }

// ServerUp records the end of a ServerRestart.
func (h *History) ServerUp() { h.FaultEnded("", ServerRestart) }

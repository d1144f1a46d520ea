package leadertest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
)

// translation turns the events of a History into those of package electioncheck. That package needs each start and end
// exactly once, whereas a History may repeat or imply them.
type translation struct {
	out              electioncheck.History
	invalid          []*Violation
	longestTail      time.Duration
	hasUnnamedHolder bool

	now      time.Time
	events   []*Event
	replicas map[string]*recordedReplica // the server has the name ""
	holders  map[uint32]string
	attempts map[int64]int // without a refusal, by value
	highest  int64
	final    *int64
}

// recordedReplica has what a replica has begun and not ended.
type recordedReplica struct {
	name   string
	runs   bool
	term   *Event
	faults map[Fault]bool
	units  map[uint64]time.Time // when the term of each ended, or zero
}

func translateEvents(events []Event) *translation {
	t := &translation{replicas: map[string]*recordedReplica{}, holders: map[uint32]string{}, attempts: map[int64]int{}}
	slices.SortStableFunc(events, func(a, b Event) int { return a.At.Compare(b.At) })
	for _, e := range events {
		if t.now = e.At; !t.add(e) {
			t.invalid = append(t.invalid, &Violation{"H0", e.At, fmt.Sprintf("invalid event %+v", e)})
		}
	}
	for value, open := range t.attempts {
		if open > 0 {
			t.emit(Event{Kind: IncrementTried, Value: value})
		}
	}
	t.emit(Event{Kind: CounterRead, Value: *cmp.Or(t.final, &t.highest)})
	for _, r := range t.replicas {
		t.endUnits(r, slices.Collect(maps.Keys(r.units))...)
	}
	for _, e := range t.events {
		t.out.Record(electioncheck.Event{
			At: e.At, Kind: electioncheck.Kind(e.Kind), Replica: e.Replica, Fence: e.Fence, PID: e.PID, Value: e.Value,
			Fault: electioncheck.Fault(e.Fault),
		})
	}
	return t
}

func (t *translation) emit(e Event) *Event {
	e.At = t.now
	t.events = append(t.events, &e)
	return &e
}

// add translates an event, and reports whether it is valid.
func (t *translation) add(e Event) bool {
	if e.Fault == ServerRestart {
		e.Replica = ""
	}
	if t.replicas[e.Replica] == nil {
		t.replicas[e.Replica] = &recordedReplica{name: e.Replica, faults: map[Fault]bool{}, units: map[uint64]time.Time{}}
	}
	switch r := t.replicas[e.Replica]; e.Kind {
	case LockGranted:
		if t.holders[e.PID] == "" {
			t.hasUnnamedHolder = t.hasUnnamedHolder || e.Replica == ""
			t.holders[e.PID] = cmp.Or(e.Replica, "an unknown replica")
			t.emit(Event{Kind: LockGranted, Replica: t.holders[e.PID], PID: e.PID})
		}
	case LockReleased:
		t.emit(Event{Kind: LockReleased, Replica: t.holders[e.PID], PID: e.PID})
		delete(t.holders, e.PID)
	case CounterRead:
		t.final = &e.Value
	case FaultBegan, FaultEnded:
		return slices.Contains(Faults(), e.Fault) && (r.name != "" || e.Fault == ServerRestart) && t.addFault(r, e)
	default:
		return r.name != "" && t.addToReplica(r, e)
	}
	return true
}

func (t *translation) addToReplica(r *recordedReplica, e Event) bool {
	switch e.Kind {
	case ProcessStarted:
		t.setRunning(r, false)
		for _, f := range []Fault{CleanStop, StepDown, Pause, Kill} {
			t.addFault(r, Event{Kind: FaultEnded, Fault: f})
		}
		t.setRunning(r, true)
	case ProcessEnded:
		t.setRunning(r, false)
	case TermBegan:
		t.setRunning(r, true)
		if r.term == nil || e.Fence != 0 && r.term.Fence != 0 && e.Fence != r.term.Fence {
			t.endTerm(r)
			r.term = t.emit(Event{Kind: TermBegan, Replica: r.name})
		}
		r.term.Fence = cmp.Or(e.Fence, r.term.Fence)
	case TermEnded:
		t.endTerm(r)
	case UnitBegan:
		r.units[e.Unit] = time.Time{}
		t.emit(Event{Kind: Kind(electioncheck.JobBegan), Replica: r.name, Fence: cmp.Or(e.Fence, electioncheck.UnknownFence)})
	case UnitEnded:
		t.endUnits(r, e.Unit)
	case IncrementTried:
		t.attempts[e.Value]++
	case IncrementRefused:
		t.attempts[e.Value] = max(0, t.attempts[e.Value]-1)
	case Incremented:
		t.highest = max(t.highest, t.emit(e).Value)
	default:
		return false
	}
	return true
}

func (t *translation) addFault(r *recordedReplica, e Event) bool {
	begins := e.Kind == FaultBegan
	if r.faults[e.Fault] == begins { // the end of the other faults can be implied
		return !begins && e.Fault != Partition && e.Fault != Isolated && e.Fault != ServerRestart
	}
	if e.PID != 0 && t.holders[e.PID] == "" && e.Fault == Terminated &&
		slices.Contains(slices.Collect(maps.Values(t.holders)), r.name) {
		return true // the replica holds the lock in another session
	}
	r.faults[e.Fault] = begins
	t.emit(Event{Kind: e.Kind, Replica: r.name, Fault: e.Fault})
	switch {
	case begins && e.Fault == Terminated:
		t.addFault(r, Event{Kind: FaultEnded, Fault: Terminated})
	case begins && e.Fault == Kill:
		t.setRunning(r, false)
	case begins && e.Fault == ServerRestart:
		clear(t.holders)
	}
	return true
}

func (t *translation) setRunning(r *recordedReplica, runs bool) {
	if runs && !r.runs {
		t.emit(Event{Kind: ProcessStarted, Replica: r.name})
	} else if !runs && r.runs {
		t.endTerm(r)
		t.endUnits(r, slices.Collect(maps.Keys(r.units))...)
		t.emit(Event{Kind: ProcessEnded, Replica: r.name})
	}
	r.runs = runs
}

func (t *translation) endTerm(r *recordedReplica) {
	if r.term == nil {
		return
	}
	r.term = nil
	t.emit(Event{Kind: TermEnded, Replica: r.name})
	for unit, termEnd := range r.units {
		r.units[unit] = cmp.Or(termEnd, t.now)
	}
}

func (t *translation) endUnits(r *recordedReplica, units ...uint64) {
	for _, unit := range units {
		t.longestTail = max(t.longestTail, t.now.Sub(cmp.Or(r.units[unit], t.now)))
		delete(r.units, unit)
	}
}

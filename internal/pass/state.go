package pass

import "time"

// Due returns when a loop is due, or false if this replica does not say. It must be safe for concurrent use.
type Due func() (time.Time, bool)

// pacing says who decides when the work of a loop runs.
type pacing int

const (
	selfPaced pacing = iota // The function of a WhileLeader decides, so the loop is never due.
	timed                   // A Ticker or a scheduled job has passes, which become due.
)

// state is what the gauges say about one loop. A time or a duration that is zero has no series.
type state struct {
	// These fields describe the loop, and are set before it runs.
	pacing      pacing
	interval    time.Duration
	askDue      Due // only of a timed loop
	askFirstDue Due // only of a scheduled job

	// These fields follow its passes.
	latest      span
	isRunning   bool
	lastSuccess time.Time
	failures    int // in a row

	// These fields have the answers of askDue and askFirstDue. Only the copy of a scrape has them.
	due      time.Time
	firstDue time.Time
}

// merge returns what the gauges say about loops that share a name. That is the state of the loop that is closest to an
// alert, with the most failures and the earliest first due time that any of them has.
func merge(loops []state) state {
	var worst state
	var failures int
	var firstDue time.Time

	for i, loop := range loops {
		loop = loop.withDueTimes()
		if i == 0 || loop.isWorse(worst) {
			worst = loop
		}

		failures = max(failures, loop.failures)
		firstDue = earlier(firstDue, loop.firstDue)
	}

	worst.failures = failures
	worst.firstDue = firstDue
	return worst
}

// withDueTimes asks the loop when it is due. Failures count only on a replica that says so.
func (s state) withDueTimes() state {
	if s.pacing == selfPaced {
		return s
	}

	if due, isKnown := s.askDue(); isKnown {
		s.due = due
	} else {
		s.failures = 0
	}

	if s.askFirstDue != nil {
		if firstDue, isNew := s.askFirstDue(); isNew {
			s.firstDue = firstDue
		}
	}
	return s
}

// isWorse reports whether s becomes overdue or stalled before other. A self-paced loop never displaces another kind,
// because the alerts would read its gauges together with the other's counters.
func (s state) isWorse(other state) bool {
	switch {
	case s.pacing == selfPaced && other.pacing == selfPaced:
		return s.latest.stallsBefore(other.latest)
	case !s.hasDueTime():
		return false
	case !other.hasDueTime():
		return true
	default:
		return s.deadline().Before(other.deadline())
	}
}

// hasDueTime is false for a self-paced loop, and for a scheduled job on a standby.
func (s state) hasDueTime() bool { return !s.due.IsZero() }

// deadline returns when a running pass stalls, or else when the next one is due.
func (s state) deadline() time.Time {
	if s.isRunning {
		return s.latest.stallsAt()
	}
	return s.due
}

// earlier returns the earlier of two times. It ignores one that is zero.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

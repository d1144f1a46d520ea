package pass

import "time"

// stalledAfter is how long a pass without a Timeout may run before the alerts report it.
const stalledAfter = 15 * time.Minute

// span says when a pass began, and how long it may take.
type span struct {
	started time.Time
	timeout time.Duration // none if it is not positive
}

// hasBegun reports whether there is a pass. The zero value has none.
func (s span) hasBegun() bool { return !s.started.IsZero() }

// stallsAt returns when the alerts report the pass, if it keeps running.
func (s span) stallsAt() time.Time { return s.started.Add(max(s.timeout, stalledAfter)) }

// stallsBefore reports whether s counts as stalled before other does, if both keep running.
func (s span) stallsBefore(other span) bool {
	switch {
	case !s.hasBegun():
		return false
	case !other.hasBegun():
		return true
	case s.stallsAt().Equal(other.stallsAt()):
		// A batch inside another inherits its deadline. The outer one has run for longer.
		return s.started.Before(other.started)
	default:
		return s.stallsAt().Before(other.stallsAt())
	}
}

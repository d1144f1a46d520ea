package pass

import "time"

// stalledAfter is how long a pass without a Timeout may run before the alerts report it.
const stalledAfter = 15 * time.Minute

// span says when a pass began, and how long it may take. The zero value means no pass.
type span struct {
	started time.Time
	timeout time.Duration // none if it is not positive
}

// stallsBefore reports whether s counts as stalled before other does, if both keep running.
func (s span) stallsBefore(other span) bool {
	switch {
	case s.started.IsZero() || other.started.IsZero():
		return !s.started.IsZero()
	case s.stallsAt().Equal(other.stallsAt()): // a batch inside another has its deadline
		return s.started.Before(other.started)
	default:
		return s.stallsAt().Before(other.stallsAt())
	}
}

func (s span) stallsAt() time.Time { return s.started.Add(max(s.timeout, stalledAfter)) }

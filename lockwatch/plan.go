package lockwatch

import "time"

// The longest time between two readings of pg_locks, unless MaxDutyCycle requires more. The first of them counts.
const (
	rereadPolls = 15
	rereadAfter = 15 * time.Second
)

// situation is everything that decides about the next poll.
type situation struct {
	budget      budget
	backoff     time.Duration // how long to leave a server alone that refuses the watcher
	canAsk      bool          // the connection has questions about known holders
	isSearching bool          // only pg_locks can tell who leads one of the locks
	isInDoubt   bool          // a holder is busy, or has run a statement that can have released its lock
	hasRead     bool          // the last poll read pg_locks
}

// step is what the watcher does next.
type step struct {
	reads bool          // a poll that runs now reads pg_locks; otherwise it only asks
	wait  time.Duration // from the start of a poll that ends now to the start of the next one
}

// plan decides whether to ask or to read, and how long to wait. The package's comment has a picture.
func plan(s situation, now time.Time) step {
	next := step{wait: s.budget.pollInterval}
	switch saved := s.budget.saved(now); {
	case !s.canAsk:
		return step{reads: true, wait: max(next.wait, s.backoff, s.budget.until(1, now))}
	case s.isSearching:
		next.reads = saved >= 1
	default: // keep the time for one reading, to look for the next holder as soon as this one is gone
		due := min(rereadPolls*next.wait, rereadAfter) - next.wait*9/10 // the next poll would be too late
		next.reads = saved >= maxSaved && (s.isInDoubt || now.Sub(s.budget.readAt) > due)
	}

	if s.hasRead { // a poll that has lost its connection reads on credit
		next.wait = max(next.wait, s.budget.until(0, now))
	}
	return next
}

package leader

import (
	"fmt"
	"math"
	"time"
)

// staleIntervals is how many CheckIntervals a term may go on after its last good check. A healthy leader has a good
// check at least every two. After four, the server releases the lock of a silent session; see orphanBoundMillis.
const staleIntervals = 3

// currentOrExpire returns the current term, or nil if there is none. If the term is stale, it ends it and returns nil.
func (e *Elector) currentOrExpire() *term {
	t := e.current.Load()
	if t == nil || !e.isStale(*t.checked.Load()) {
		return t
	}
	e.endStaleTerm(t)
	return nil
}

// endStaleTerm ends t if it is current and stale. The timer of the term calls it too, because Run may be stuck: in a
// paused process, or in a Logger that blocks.
func (e *Elector) endStaleTerm(t *term) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.current.Load() == t && e.isStale(*t.checked.Load()) {
		e.endTermLocked()
	}
}

// renew records a good check of t, by the time at which the check was sent.
func (e *Elector) renew(t *term, sent time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.current.Load() == t {
		t.checked.Store(&sent)
		t.watchdog.Reset(e.untilStale(sent))
	}
}

// isStale reports whether a check that was sent at that time is too old.
func (e *Elector) isStale(sent time.Time) bool { return elapsed(sent, time.Now()) >= e.staleAfter() }

// untilStale returns how long a check that was sent at that time remains valid.
func (e *Elector) untilStale(sent time.Time) time.Duration {
	return e.staleAfter() - elapsed(sent, time.Now())
}

// staleAfter returns how long a check remains valid.
func (e *Elector) staleAfter() time.Duration {
	if e.interval > math.MaxInt64/staleIntervals {
		return math.MaxInt64
	}
	return staleIntervals * e.interval
}

func (e *Elector) errStale() error {
	return fmt.Errorf("no good check within %d check intervals (%v): was this process paused?", staleIntervals,
		e.staleAfter())
}

// elapsed returns the time from since to now, by the clock that shows more. The monotonic clock stands still while the
// machine is suspended, and the wall clock can be set back.
func elapsed(since, now time.Time) time.Duration {
	return max(now.Sub(since), now.Round(0).Sub(since.Round(0)))
}

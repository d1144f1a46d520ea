package electioncheck

import (
	"slices"
	"time"
)

// checkBounds checks H5 and H6.
func (c *checker) checkBounds(r *replica) {
	for _, f := range r.faults {
		bounds, seen := f.Fault.Bounds(), Measured{}
		lasts := func(intervals int) bool { // otherwise the replica may keep leading
			return !f.Fault.canSurvive() || f.to-f.from > c.intervals(intervals)+c.slack
		}
		switch {
		case f.Fault == Pause && lasts(bounds.LockFree):
			seen.Demotion = c.checkBound("H5", r, f, r.terms, f.to, bounds.Demote)
		case f.Fault != Pause && lasts(bounds.Demote):
			seen.Demotion = c.checkBound("H5", r, f, r.terms, f.from, bounds.Demote)
		}
		if lasts(bounds.LockFree) {
			seen.LockFree = c.checkBound("H6", r, f, r.holds, f.from, bounds.LockFree)
		}
		c.report.measure(f.Fault, seen)
	}
}

// checkBound finds the term, or the lock, that the fault interrupted. It checks that this ended within the bound after
// since, and returns how long it took.
func (c *checker) checkBound(rule string, r *replica, f *period, all periods, since time.Duration,
	bound int,
) time.Duration {
	limit := since + c.intervals(bound)
	for _, s := range all {
		if f.from <= s.from || f.from >= s.to || !c.isOnlyFault(r, f, limit) {
			continue
		}
		if s.to > limit+c.slack {
			does := map[string]string{"H5": "leads", "H6": "holds the lock"}[rule]
			c.addViolation(rule, limit, "%s %s for %v after the fault %q, want at most %v", r.name, does, s.to-since,
				f.Fault, limit-since)
		}
		return s.to - since
	}
	return 0
}

// isOnlyFault reports whether no other fault cuts the replica off between two intervals before this fault and the given
// time.
func (c *checker) isOnlyFault(r *replica, f *period, until time.Duration) bool {
	return !slices.ContainsFunc(r.faults, func(other *period) bool {
		return other != f && other.Fault.cutsOff() && other.from <= until+c.slack && other.to >= f.from-c.intervals(2)
	})
}

// checkFreeLock checks H7. A replica is healthy one interval after its start or its last fault. Until then, a check
// that began during the fault may still have to time out.
func (c *checker) checkFreeLock(r *replica) {
	busy := c.all(func(r *replica) periods { return r.holds })
	if len(busy) == 0 {
		return
	}
	free := busy[0].from // processes start before that
	for _, t := range c.all(func(r *replica) periods { return r.terms }) {
		end := t.from + c.slack // the watcher may have missed the lock
		if t.Replica == r.name {
			end = t.to
		}
		busy = append(busy, &period{from: t.from, to: end})
	}
	for _, s := range slices.Concat(r.downtimes, r.faults) {
		end := s.to
		if s.Fault != ServerRestart {
			end += c.interval
		}
		busy = append(busy, &period{from: s.from, to: end})
	}
	slices.SortFunc(busy, byStart)
	for _, s := range append(busy, &period{from: c.end, to: c.end}) {
		c.report.LongestFree = max(c.report.LongestFree, s.from-free)
		if s.from > free+c.interval+c.slack {
			c.addViolation("H7", free, "the lock is free for %v although %s is healthy", s.from-free, r.name)
		}
		free = max(free, s.to)
	}
}

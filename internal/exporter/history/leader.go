package history

import (
	"slices"

	"github.com/plexsphere/leader-exporter/lockwatch"
)

// HadLeader reports whether a term of the lock has led in the database. It is [lockwatch.LockState.HadLeader] for the
// time that the Store covers.
func (s *Store) HadLeader(target, datname, lock string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()

	terms := s.terms.get(lockID{target, datname, lock})
	return slices.ContainsFunc(terms, func(r *record) bool { return r.common.Value().hasLed })
}

// LedLocks is the set of locks that have had a leader according to a file. Goroutines may share it.
type LedLocks struct{ locks map[lockID]bool }

// ReadLedLocks returns those locks, and keeps none of the file's terms. If the file is damaged, it returns an error and
// the locks that it can read.
func ReadLedLocks(path string) (LedLocks, error) {
	led := LedLocks{make(map[lockID]bool)}
	return led, scanFile(path, func(e *Entry) error {
		if e.hasLed() {
			led.locks[lockID{e.Target, e.Datname, e.Lock}] = true
		}
		if len(led.locks) > maxFileTerms {
			return errTooManyTerms
		}
		return nil
	})
}

// HadLeader is [Store.HadLeader].
func (l LedLocks) HadLeader(target, datname, lock string) bool {
	return l.locks[lockID{target, datname, lock}]
}

// IsEmpty reports whether no lock has had a leader.
func (l LedLocks) IsEmpty() bool { return len(l.locks) == 0 }

// hasLed reports whether the holder has led at any time. An unverified holder counts, as it does in the metrics.
func (e *Entry) hasLed() bool {
	if !e.HasRecordedGaps() {
		return Presume(&e.Term, &lockwatch.LockState{}) == ""
	}

	end := later(e.LastSeen, e.End)
	covered := e.Start // the holder has not led up to here
	hasGap := false

	for _, gap := range e.Gaps {
		switch {
		case gap.Start.Before(e.Start) && !gap.End.After(e.Start): // before the first term of a lock
			continue
		case hasGap && !covered.Before(end):
			return false
		case gap.Start.After(covered), gap.Cause == Unverified, !hasGap && e.followsLeader(gap):
			return true
		}

		covered = later(covered, gap.End)
		hasGap = true
	}

	return !hasGap || covered.Before(end)
}

// followsLeader reports whether the gap at the start of the term shows that the first poll saw a leader. Any other
// verdict of that poll would be the cause, unless gaps were joined, or [Presume] has doubted the holder's name.
func (e *Entry) followsLeader(first Gap) bool {
	return first.Cause == Unknown && len(e.Gaps) < maxGaps && !e.Holder.Foreign
}

package history

import (
	"slices"

	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// AnyTarget stands for all targets in [Store.HadLeader].
const AnyTarget = ""

// HadLeader reports whether a term of the lock has led in the database. It is [lockwatch.LockState.HadLeader] for the
// time that the Store covers. The term must be of the cluster with that system identifier, unless that is 0.
func (s *Store) HadLeader(target, datname, lock string, cluster int64) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()

	hasLed := func(target string) bool {
		return slices.ContainsFunc(s.terms.get(lockID{target, datname, lock}), func(r *record) bool {
			c := r.common.Value()
			return c.hasLed && (cluster == 0 || c.systemIdentifier == cluster)
		})
	}
	if target != AnyTarget {
		return hasLed(target)
	}

	for candidate := range s.terms.targets[lockID{AnyTarget, datname, lock}] {
		if hasLed(candidate) {
			return true
		}
	}
	return false
}

// LastLeaders returns the newest term that has led for each lock of the target, in each cluster and with each key.
func (s *Store) LastLeaders(target string) (last []lockwatch.Term) {
	type place struct {
		key     lockkey.Key
		cluster int64
	}

	s.mu.RLock()
	defer s.mu.RUnlock()

	for _, terms := range s.terms.byTarget[target] {
		newest := make(map[place]*record)
		for _, r := range terms {
			c := r.common.Value()
			at := place{c.key, c.systemIdentifier}
			if c.hasLed && (newest[at] == nil || newest[at].until().before(r.until())) {
				newest[at] = r
			}
		}

		for _, r := range newest {
			last = append(last, r.entry().Term)
		}
	}

	return last
}

// LedLocks is the set of locks that have had a leader according to a file. Goroutines may share it.
type LedLocks struct{ locks map[lockInCluster]bool }

// lockInCluster has the cluster 0 for a lock in any cluster.
type lockInCluster struct {
	lockID
	cluster int64
}

// ReadLedLocks returns those locks, and keeps none of the file's terms. If the file is damaged, it returns an error and
// the locks that it can read.
func ReadLedLocks(path string) (LedLocks, error) {
	led := LedLocks{make(map[lockInCluster]bool)}
	return led, scanFile(path, func(e *Entry) error {
		if e.hasLed() {
			for _, target := range []string{e.Target, AnyTarget} {
				lock := lockID{target, e.Datname, e.Lock}
				led.locks[lockInCluster{lock, 0}] = true
				led.locks[lockInCluster{lock, e.Server.SystemIdentifier}] = true
			}
		}
		if len(led.locks) > 4*maxFileTerms {
			return errTooManyTerms
		}
		return nil
	})
}

// HadLeader is [Store.HadLeader].
func (l LedLocks) HadLeader(target, datname, lock string, cluster int64) bool {
	return l.locks[lockInCluster{lockID{target, datname, lock}, cluster}]
}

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

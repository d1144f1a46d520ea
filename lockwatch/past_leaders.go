package lockwatch

import (
	"cmp"
	"slices"
	"time"
)

// missedFor is how long a Watcher misses a leader that was lost before it started. Exporters restart by themselves, so
// that must not end an alert. The rules forget a deployment after the same time.
const missedFor = 6 * time.Hour

// expectPastLeaders applies [Config.PastLeaders] to the locks of the first poll. A database that appears later is a new
// one, even if it has the name of an earlier one.
func (t *lockTracker) expectPastLeaders(result pollResult, timing pollTiming) {
	for _, term := range t.cfg.PastLeaders {
		index := slices.IndexFunc(t.cfg.Locks, func(l Lock) bool { return l.Name == term.Lock })
		lock := t.locks[lockID{index, term.Datname}]
		if lock == nil || term.isUnrelated(lock.key, result.server) {
			continue
		}

		age := max(0, result.serverNow.Sub(cmp.Or(term.End, term.LastSeen))) // the server's clock can be set back
		if until := timing.at.Add(missedFor - age); until.After(lock.missedUntil) {
			lock.missedUntil = until
		}
	}

	t.cfg.PastLeaders = nil
}

// needsLeader is [LockState.HadLeader], as of the last poll that saw the lock.
func (l *trackedLock) needsLeader() bool { return l.hadLeader || l.state.SeenAt.Before(l.missedUntil) }

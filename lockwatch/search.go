package lockwatch

import (
	"strings"
	"time"
)

// If an election has lost its leader, the next one may already lead on another primary. The watcher then searches: it
// checks more often where new connections lead. The limits keep a service that often has no leader from causing many
// logins.
const (
	searchEvery = 5 * time.Second
	searchFor   = time.Minute
	searchAgain = 10 * time.Minute // from the start of one search to the earliest start of the next one
)

// loss records since when a lock has been without its leader.
//
// A holder that only one poll sees does not end a loss. After a failover, replicas take the lock on the old primary
// through their pooled connections, and release it when they notice that new connections reach another server.
type loss struct {
	hadLeader bool
	since     time.Time // zero unless the leader is lost
}

// observe records the verdict of a poll. continues says that the previous poll saw the same term lead.
func (l *loss) observe(verdict Verdict, continues bool, at time.Time) {
	switch {
	case verdict.Leads() && continues:
		*l = loss{hadLeader: true}
	case !verdict.Leads() && l.hadLeader && l.since.IsZero():
		l.since = at
	}
}

// hasLostLeader reports whether an election has been without its leader for longer than a healthy handover takes. A
// loss that is older than a search does not count, or one abandoned lock would use up the searches of all others.
func (t *lockTracker) hasLostLeader() bool {
	for id, lock := range t.locks {
		if lock.loss.since.IsZero() || !lock.state.Known || lock.state.Verdict.Leads() {
			continue
		}

		overdue := lock.state.SeenAt.Sub(lock.loss.since) - lock.gaps.MaxHandover
		if overdue > 0 && overdue <= searchFor && t.cfg.Locks[id.lock].needsLeader() {
			return true
		}
	}

	return false
}

// needsLeader reports whether the lock is that of an election. Any other lock may be taken only for each run.
func (l Lock) needsLeader() bool {
	name, _, _ := strings.Cut(l.Name, "/")
	return l.Key.IsElection() || name == "background-leader"
}

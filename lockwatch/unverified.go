package lockwatch

import (
	"slices"
	"time"
)

// Missing is a grant or a setting without which a Watcher cannot see the statements of a session.
type Missing string

// What can be missing. If several are, the first one is reported. Later versions can add more.
const (
	MissingFunction Missing = "pg_stat_get_activity" // the role may not execute this function
	MissingRole     Missing = "pg_read_all_stats"    // the role is not a member of this one
	MissingTracking Missing = "track_activities"     // this setting is off in the holder's session
)

// unverified returns [LockState.Unverified]. The state must already have the term of the observation.
func (l *trackedLock) unverified(o observation, verdict Verdict) Missing {
	switch {
	case !verdict.Leads() || o.activity.HasTerm || o.activity.HeartbeatAge != nil:
		return ""
	case o.sessionEnded: // the poll has no details to decide by
		return l.state.Unverified
	case o.holder.Visible:
		return MissingTracking
	case o.holder.Usename == "": // the function shows the user to every role
		return MissingFunction
	default:
		return MissingRole
	}
}

// retryFunction closes the connection now and then while a holder is unverified for lack of [MissingFunction]. Unlike
// [Watcher.takeSession], that needs no second connection, and also ends a refusal that has nothing to do with grants.
func (w *Watcher) retryFunction() {
	lacksFunction := func(l LockState) bool { return l.Unverified == MissingFunction }
	if w.conn != nil && time.Since(w.conn.openedAt) >= maxDelay &&
		slices.ContainsFunc(w.snapshot.Load().Locks, lacksFunction) {
		w.disconnect()
	}
}

package lockwatch

import (
	"cmp"
	"context"
	"slices"

	"github.com/plexsphere/leader-exporter/internal/safesql"
)

// A session outlives its role, but loses the role's privileges. The connection string may meanwhile name a login that
// has them, as when Vault rotates a user. So while a holder is hidden, the watcher continues on each new session that
// [Watcher.follow] opens. The next reading of pg_locks then shows what that session can see.

// hasHiddenHolder reports whether the role of the kept connection cannot see the details of a holder.
func (w *Watcher) hasHiddenHolder() bool {
	return slices.ContainsFunc(w.snapshot.Load().Locks, func(l LockState) bool {
		holder := cmp.Or(l.Holder(), l.SharedBy)
		return holder != nil && !holder.Visible
	})
}

// takeSession replaces the kept session with that of next, which must lead to the same server. What is known of that
// server stays, so the change costs neither a reading of pg_locks nor a call of a refused function.
func (w *Watcher) takeSession(ctx context.Context, next *connection) {
	kept := w.conn

	if kept.lacksGrant {
		lacksGrant, err := w.lacksGrant(ctx, next)
		if err != nil {
			safesql.Close(next.PgConn)
			return
		}
		if !lacksGrant {
			w.useGrant()
		}
	}

	safesql.Close(kept.PgConn)
	kept.PgConn = next.PgConn
	kept.asking = next.asking
	kept.preparation = next.preparation

	if !next.preparation.isDirect {
		kept.questions = nil // a pooler could ask another server
	}
}

// lacksGrant asks whether the session's role is denied [MissingFunction]. Unlike a call of that function, the question
// leaves no error in the server's log.
func (w *Watcher) lacksGrant(ctx context.Context, conn *connection) (bool, error) {
	const sql = "SELECT WHERE NOT has_function_privilege('pg_stat_get_activity(integer)', 'EXECUTE')"

	result, err := safesql.Query(ctx, conn.PgConn, w.cfg.settings()+sql)
	if err != nil {
		return false, err
	}

	return len(result.Rows) > 0, nil
}

// useGrant lets the kept connection call [MissingFunction] again.
func (w *Watcher) useGrant() {
	isGranted := func(function optional) bool { return function.name == string(MissingFunction) }

	w.setRefused(slices.DeleteFunc(slices.Clone(w.conn.refused), isGranted))
	w.conn.lacksGrant = false
	w.conn.cannotAsk = false
}

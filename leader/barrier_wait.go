package leader

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/internal/safesql"
)

// A replica that was granted the lock is not the leader yet. Its term begins when no transaction of an earlier term can
// still commit. [Guard] keeps a shared lock, the barrier, from the check until the transaction has ended. So the new
// leader asks for the barrier until it gets it. It never waits for a lock inside PostgreSQL: there it could block
// others, take part in a deadlock, or keep the lock after its process was killed.

// barrierPause is the time between two questions for the barrier.
const barrierPause = 20 * time.Millisecond

// barrierWaitTimeout is how long the server may take to answer a replica that waits for its term, if that is more than
// an interval. The answer needs pg_locks, and to read a million rows takes seconds on a busy machine. If the replica
// were cut off instead, the server would free its lock after four intervals as usual.
const barrierWaitTimeout = 10 * time.Second

// barrierWait is the state of a replica that has the lock and waits for its term.
type barrierWait struct {
	granted  time.Time
	pause    time.Duration // until the next question for the barrier
	reported bool          // a log line has told what the replica waits for
	warned   bool          // a log line has told what it cannot end
	nextList time.Time     // when to list the blockers again
	blockers []holder      // as last seen
}

// clearWayForTerm asks for the barrier, and ends the sessions of earlier terms that it may end. If the term can begin,
// it also returns when the term's first check was sent. If not, it schedules the next try and sets the waiting gauge.
func (r *runner) clearWayForTerm(ctx, checkCtx context.Context) (canBegin bool, sent time.Time, _ error) {
	sent = time.Now()
	outcome, err := r.held.ask(checkCtx, r.statements.begin(r.held.fence))
	switch {
	case err != nil:
		return false, sent, err
	case outcome == outcomeBlocked:
		r.barrierWait.pause = barrierPause
		r.primaryChecks.next = sent // the last primary check may be old when the term begins
		r.metrics.waits.Set(1)
		return false, sent, r.removeBlockers(ctx, checkCtx)
	case outcome == outcomeLeftovers:
		r.endLeftovers(ctx, checkCtx, r.held)
	case outcome != outcomeFree:
		return false, sent, r.outcomeError(outcome, r.held.pid)
	}

	if time.Since(sent) > r.interval || outcome != outcomeFree { // not good enough for the first check of a term
		sent = time.Now()
		err = r.held.verify(checkCtx)
	}
	return err == nil, sent, err
}

// removeBlockers logs what the replica waits for. After four check intervals it ends those sessions.
func (r *runner) removeBlockers(ctx, checkCtx context.Context) error {
	const patience = 4 // check intervals

	w := &r.barrierWait
	now := time.Now()
	waited := now.Sub(w.granted)
	if now.Before(w.nextList) || waited < r.interval/4 { // most waits are short
		return nil
	}

	blockers, err := r.held.lookForHolders(checkCtx, r.statements.blockers())
	switch {
	case err != nil && r.held.conn.IsClosed():
		return err
	case err != nil:
		blockers = []holder{{name: "unknown: " + err.Error()}}
	case len(blockers) == 0:
		return nil
	}

	before := w.blockers
	w.blockers = blockers
	w.nextList = now.Add(r.interval)

	if !w.reported {
		w.reported = true
		r.logger.InfoContext(ctx, "background leader waits for transactions of earlier terms",
			slog.String("blockers", names(blockers)))
	}
	if waited < patience*r.interval {
		return nil
	}

	left := r.endBlockers(checkCtx, blockers, before)
	if len(left) > 0 && len(before) > 0 && !w.warned {
		w.warned = true
		r.logger.WarnContext(ctx, cannotEnd, slog.String("blockers", names(left)))
	}
	return nil
}

// endBlockers ends the blockers that were also there before, and returns those that are left. Only a transaction that
// was seen twice is certain to be the one with the lock, and not a later one of that session.
func (r *runner) endBlockers(checkCtx context.Context, blockers, before []holder) (left []holder) {
	for _, b := range blockers {
		isGone := false
		if slices.Contains(before, b) {
			isGone = r.endBlocker(checkCtx, b)
		}

		if !isGone {
			left = append(left, b)
		}
	}
	return left
}

// endBlocker ends the session of b. It returns false if it could not, and true if the transaction of b has ended
// anyway.
func (r *runner) endBlocker(checkCtx context.Context, b holder) bool {
	if b.pid == 0 || b.start == 0 {
		return false
	}
	result, err := safesql.Query(checkCtx, r.held.conn, endTransaction(b.pid, b.start))
	return err == nil && (len(result.Rows) == 0 || string(result.Rows[0][0]) == "t")
}

const cannotEnd = "background leader cannot end transactions of earlier terms"

// endLeftovers ends the sessions whose transactions have the mark of an earlier term. They cannot commit any more, but
// their row locks could block the work of this term for hours. What it cannot end, the next primary check tries again.
func (r *runner) endLeftovers(ctx, checkCtx context.Context, s *session) {
	rows := r.statements.isLeftover(r.held.fence)
	left, err := s.lookForHolders(checkCtx, holders(rows, "pg_signal_backend"))
	left = slices.DeleteFunc(left, func(b holder) bool {
		_, err := safesql.Query(checkCtx, s.conn, terminate(b.pid, rows))
		return err == nil && b.pid != 0
	})
	if err != nil {
		left = []holder{{name: "unknown: " + err.Error()}}
	}

	r.held.hasLeftovers = len(left) > 0
	if r.held.hasLeftovers {
		r.logger.WarnContext(ctx, cannotEnd, slog.String("blockers", names(left)))
	}
}

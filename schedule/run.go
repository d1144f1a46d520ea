package schedule

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/pass"
	"github.com/plexsphere/leader-exporter/internal/poolqueue"
)

// start runs a job that is due, unless something holds it back. It returns how long to wait, or false after a failure.
func (j *Job) start(term context.Context, r row, now time.Time) (wait time.Duration, ok bool) {
	if !j.failures.due.Equal(r.due) {
		j.failures = failures{due: r.due}
	}
	j.failures.count = max(j.failures.count, r.attempt.failing)
	if r.attempt.pausedUntil.After(now) {
		j.runner.NotDue()
		j.runner.Logger.InfoContext(term, "background job is paused", slog.String("loop", j.config.Name),
			slog.Time("until", r.attempt.pausedUntil))
		return r.attempt.pausedUntil.Sub(now), true
	}
	j.runner.SetFailures(j.failures.count)
	if wait := j.holdBack(term, r.attempt, now); wait > 0 {
		return wait, true
	}
	// The job waits for its turns outside of Do, so that a drain does not wait for it.
	begin := time.Now()
	if r.attempt.interruptions > 0 {
		release, isTaken := takeTurn(term, r.attempt.interruptions)
		if !isTaken {
			return 0, false
		}
		defer release()
	}
	var slot *poolqueue.Slot // of the job's transaction, and of the record that precedes it
	if j.inside != nil {
		var err error
		if slot, err = poolqueue.Enter(term, j.config.Pool, poolqueue.Work); err != nil {
			return 0, false
		}
		defer slot.Leave()
	}
	_, _ = j.config.Leader.Do(term, func(term context.Context) error { // so that a drain waits for it
		began, err := j.beginAttempt(term, slot, r)
		switch {
		case err == nil:
			end := j.watchAttempt(term, slot, r.attempt.table, began)
			err = j.run(term, slot, r, now.Add(time.Since(begin)))
			end(err)
		case errors.Is(err, errChanged): // by a command or by the last leader, which the next reading shows
			wait, err = j.backoff(0), nil
		case term.Err() == nil:
			j.runner.End(term, time.Since(begin), pass.Failed, err)
		}
		if ok = err == nil; !ok {
			j.failures.count++
		}
		return err
	})
	return wait, ok
}

// holdBack returns how long a job that may crash its process must still wait. The wait counts from the stored attempt,
// so that no new leader begins it anew. A later command ends it.
func (j *Job) holdBack(term context.Context, a attempt, now time.Time) (wait time.Duration) {
	const longest, mostGrowths = time.Hour, 6 // jobtable relies on the hour
	if !a.mayCrash() {
		return 0
	}
	if a.commanded.Before(a.began) && !a.began.After(now) { // a clock that was ahead must not stop the job
		wait = max(a.began.Add(min(time.Second<<(2*min(a.interruptions-2, mostGrowths)), longest)).Sub(now), 0)
	}
	if !a.began.Equal(j.warned) {
		j.warned = a.began
		j.runner.Logger.WarnContext(term, "background job keeps being interrupted, so it may crash its process",
			slog.String("loop", j.config.Name), slog.Int("times", a.interruptions), slog.String("replica", a.replica),
			slog.Duration("retry_in", wait))
	}
	return wait
}

// run runs the job for the due time of the row. The run makes up for all later ones until now, unless an operator has
// added it.
func (j *Job) run(term context.Context, slot *poolqueue.Slot, r row, now time.Time) (err error) {
	begin, due, outcome := time.Now(), r.due.In(j.config.Location), pass.Succeeded
	j.planned = time.Time{}
	if due.Equal(j.done) { // only the record of the work is missing
		now = j.doneAt
	}
	next := r
	next.lastDue, next.lastSuccess = due, now
	meant := j.calendarOf(r).Meant(due)
	covered := later(now, meant)
	if j.isAdded(r) {
		covered = meant
	}
	next = j.plan(next, covered)
	next.missed += j.calendarOf(r).Count(meant, covered)
	if j.inside != nil {
		err = j.write(term, slot, r, next, func(tx pgx.Tx) (err error) {
			outcome, err = j.runner.Call(term, func(ctx context.Context) error { return j.runInside(ctx, tx, due) })
			return err
		})
	} else if outcome, err = j.runOutside(term, r, due, now); err == nil {
		err = j.write(term, nil, r, next, nil)
	}
	err = j.withRepair(term, err)
	outcome = outcome.WithError(err)
	if err != nil && term.Err() != nil {
		outcome = outcome.CutShort()
	}
	j.runner.End(term, time.Since(begin), outcome, err)
	if err != nil {
		return err
	}
	j.succeeded, j.done = now, time.Time{}
	if missed := next.missed - r.missed; missed > 0 {
		j.runner.Missed(missed)
		j.runner.Logger.WarnContext(term, "background job made up for missed due times",
			slog.String("loop", j.config.Name), slog.Time("due", due), slog.Int64("missed", missed))
	}
	return nil
}

// runInside calls the function of NewTx. It also commits, so that the Timeout covers deferred constraints.
func (j *Job) runInside(ctx context.Context, tx pgx.Tx, due time.Time) error {
	if err := j.inside(ctx, tx, due); err != nil {
		return err
	}
	if err := tx.Commit(ctx); !errors.Is(err, pgx.ErrTxClosed) { // else the function has ended the transaction
		return err
	}
	return nil
}

// runOutside calls the function of New. It first writes the row as it is, which proves that the replica still leads,
// that the time is still due, and that the role can record the result.
func (j *Job) runOutside(term context.Context, r row, due, now time.Time) (outcome pass.Outcome, err error) {
	if due.Equal(j.done) {
		return pass.Succeeded, nil
	}
	if err := j.write(term, nil, r, r, nil); err != nil {
		return pass.Failed, err
	}
	if outcome, err = j.runner.Call(term, func(ctx context.Context) error { return j.outside(ctx, due) }); err == nil {
		j.done, j.doneAt = due, now
	}
	return outcome, err
}

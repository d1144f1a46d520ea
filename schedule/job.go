package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/pass"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/leader"
)

// lookEvery is how often the leader reads the row of a job that waits, in case somebody has changed it.
const lookEvery = time.Minute

// Job runs a function at its due times. Create one with [NewTx] or [New]. It has no readiness probe, because a job that
// fails is no reason to send its replica no requests.
type Job struct {
	config   Config
	calendar calendar
	runner   pass.Runner
	inside   func(context.Context, pgx.Tx, time.Time) error // of NewTx
	outside  func(context.Context, time.Time) error         // of New
	busy     atomic.Bool                                    // Run is active
	due      atomic.Pointer[time.Time]                      // as last read; before that, when the job was created

	// Only Run uses these.
	table     string    // with its schema, quoted; empty until it was found
	role      string    // quoted
	succeeded time.Time // the latest success that the metrics show
	done      time.Time // the due time for which outside has last succeeded
	doneAt    time.Time // when that run began
}

// Run runs the job at its due times while the replica leads, until ctx ends. It then waits for a running function and
// returns nil. It logs failures of the job and of the database, and tries again.
//
// Run returns an error if another Run of this job is active, or of a job with the same name and Leader.
func (j *Job) Run(ctx context.Context) error {
	if !j.busy.CompareAndSwap(false, true) {
		return fmt.Errorf("schedule: run %q: Run is already active", j.config.Name)
	}
	defer j.busy.Store(false)
	for {
		term, cancel, err := j.config.Leader.Wait(ctx)
		if err != nil {
			return nil // ctx has ended
		}
		err = j.lead(term)
		cancel()
		if err != nil {
			return fmt.Errorf("schedule: run %q: %w", j.config.Name, err)
		}
	}
}

// lead runs the job until the term ends.
func (j *Job) lead(term context.Context) error {
	t := termctx.From(term)
	if t == nil {
		return leader.ErrNoTerm
	}
	if _, isTaken := t.Jobs.LoadOrStore(j.config.Name, nil); isTaken {
		return errors.New("another job of this election has the same name")
	}
	defer t.Jobs.Delete(j.config.Name)
	for backoff := time.Duration(0); term.Err() == nil; {
		wait, ok := j.step(term)
		if ok {
			backoff = 0
		} else {
			backoff = min(max(2*backoff, time.Second), j.runner.Every, lookEvery)
			wait = backoff
		}
		waiting, cancel := context.WithTimeout(term, wait)
		<-waiting.Done()
		cancel()
	}
	return nil
}

// step reads the row and does what it calls for. It returns how long to wait, or false if it must be tried again.
func (j *Job) step(term context.Context) (wait time.Duration, ok bool) {
	begin := time.Now()
	r, now, err := j.read(term)
	exists := err == nil && !r.due.IsZero()
	if exists && j.hasSpec(r) && r.due.After(j.calendar.next(j.calendar.next(now))) { // the metric becomes overdue
		j.runner.Logger.WarnContext(term, "background job waits longer than its spec allows",
			slog.String("loop", j.config.Name), slog.Time("due", r.due))
	} else if exists {
		j.due.Store(&r.due)
	}
	if r.lastSuccess.After(j.succeeded) {
		j.succeeded = r.lastSuccess
		j.runner.Succeeded(r.lastSuccess)
	}
	switch {
	case exists && !r.due.After(now):
		_, _ = j.config.Leader.Do(term, func(term context.Context) error { // so that a drain waits for it
			err := j.run(term, r, now)
			ok = err == nil
			return err
		})
		return 0, ok
	case exists && j.hasSpec(r):
		return min(r.due.Sub(now), lookEvery), true
	case err == nil:
		err = j.write(term, r, j.plan(r, now), nil)
	}
	if err != nil && term.Err() == nil {
		j.runner.End(term, time.Since(begin), false, false, err)
	}
	return 0, err == nil
}

func (j *Job) hasSpec(r row) bool {
	return r.spec == j.config.Spec && r.zone == j.config.Location.String()
}

// calendarOf returns the calendar by which the row was planned, as far as this replica can read it.
func (j *Job) calendarOf(r row) calendar {
	if j.hasSpec(r) {
		return j.calendar
	}
	zone, _ := time.LoadLocation(r.zone)
	if old, err := parse(r.spec, cmp.Or(zone, j.config.Location)); err == nil {
		return old
	}
	return j.calendar
}

// plan returns the row with this job's spec, and with the next due time if that of the row has passed.
func (j *Job) plan(r row, now time.Time) row {
	old := j.calendarOf(r)
	if !r.due.After(now) {
		r.due = old.next(now)
	}
	if !j.hasSpec(r) {
		r.spec, r.zone = j.config.Spec, j.config.Location.String()
		r.due = j.calendar.replan(old, r.due, later(r.lastDue, now))
	}
	return r
}

// run runs the job for the due time of the row. The run makes up for all later ones until now.
func (j *Job) run(term context.Context, r row, now time.Time) (err error) {
	begin, due, panicked := time.Now(), r.due.In(j.config.Location), false
	if due.Equal(j.done) { // only the record of the work is missing
		now = j.doneAt
	}
	next := r
	next.lastDue, next.lastSuccess = due, now
	next = j.plan(next, now)
	next.missed += j.calendarOf(r).count(due, now)
	if j.inside != nil {
		panicked, err = j.runner.Call(term, func(ctx context.Context) error {
			return j.write(ctx, r, next, func(tx pgx.Tx) error { return j.inside(ctx, tx, due) })
		})
	} else if panicked, err = j.runOutside(term, r, due, now); err == nil {
		err = j.write(term, r, next, nil)
	}
	j.runner.End(term, time.Since(begin), panicked, err != nil && term.Err() != nil, err)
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

// runOutside calls the function of New. It first writes the row as it is, which proves that the replica still leads,
// that the time is still due, and that the role can record the result.
func (j *Job) runOutside(term context.Context, r row, due, now time.Time) (panicked bool, err error) {
	if due.Equal(j.done) {
		return false, nil
	}
	if err := j.write(term, r, r, nil); err != nil {
		return false, err
	}
	if panicked, err = j.runner.Call(term, func(ctx context.Context) error { return j.outside(ctx, due) }); err == nil {
		j.done, j.doneAt = due, now
	}
	return panicked, err
}

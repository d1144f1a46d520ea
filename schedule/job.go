package schedule

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/calendar"
	"github.com/plexsphere/leader-exporter/internal/pass"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/leader"
)

// Job runs a function at its due times. Create one with [NewTx] or [New]. It has no readiness probe, because a job that
// fails is no reason to send its replica no requests.
type Job struct {
	config   Config
	calendar calendar.Calendar
	runner   pass.Runner
	inside   func(context.Context, pgx.Tx, time.Time) error // of NewTx
	outside  func(context.Context, time.Time) error         // of New
	created  time.Time
	sawRow   atomic.Bool               // this replica has read the job's row
	busy     atomic.Bool               // Run is active
	due      atomic.Pointer[time.Time] // as last read; before that, when the job was created

	// Only Run uses these.
	table     string    // with its schema, quoted; empty until it was found
	role      string    // quoted
	vanished  time.Time // since when the table is missing, if it had the row
	succeeded time.Time // the latest success that the metrics show
	planned   time.Time // the due time that this term has last read, until a run begins
	cache     *rowCache // of this term; nil until the table was found
	seen      rowState  // at the last reading; zero if that has failed
	ended     time.Time // when the last attempt began that this replica has seen end
	warned    time.Time // when the last interrupted attempt began that the log has named
	failures  failures  // as far as this term knows
	done      time.Time // the due time for which outside has last succeeded
	doneAt    time.Time // when that run began
}

// failures counts the failed attempts for one due time. It includes those that the second table lacks.
type failures struct {
	due   time.Time
	count int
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
	defer j.runner.Activate()()
	ctx, stop := context.WithCancel(ctx)
	var watching sync.WaitGroup
	defer func() { stop(); watching.Wait() }()
	watching.Go(func() { j.watchForRow(j.runner.Named(ctx)) })
	for {
		term, cancel, err := j.config.Leader.Wait(ctx)
		if err != nil {
			return nil // ctx has ended
		}
		err = j.lead(j.runner.Named(term))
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
	defer j.runner.NotDue() // the next leader reports the failures
	j.planned, j.failures = time.Time{}, failures{}
	for backoff := time.Duration(0); term.Err() == nil; {
		wait, ok := j.step(term)
		if ok {
			backoff = 0
		} else {
			backoff = j.backoff(backoff)
			wait = backoff
		}
		j.wait(term, wait)
	}
	return nil
}

// step reads the row and does what it calls for. It returns how long to wait, or false if it must be tried again.
func (j *Job) step(term context.Context) (wait time.Duration, ok bool) {
	begin := time.Now()
	r, now, err := j.read(term)
	exists := err == nil && !r.due.IsZero()
	if j.seen = (rowState{}); exists {
		j.seen = rowState{r.due, r.attempt.commanded, now, time.Now()}
	}
	isTooFar := exists && j.hasSpec(r) && r.due.After(j.calendar.Next(j.calendar.Next(now)))
	if isTooFar { // the metric becomes overdue
		j.runner.Logger.WarnContext(term, "background job waits longer than its spec allows",
			slog.String("loop", j.config.Name), slog.Time("due", r.due))
		if j.due.Load().After(now) { // it was stored while the clock was wrong
			j.due.Store(&now)
		}
	} else if exists {
		j.due.Store(new(later(r.due, r.attempt.pausedUntil)))
	}
	if exists && j.hasSpec(r) {
		j.planned = r.due
	}
	if r.lastSuccess.After(j.succeeded) {
		j.succeeded = r.lastSuccess
		j.runner.Succeeded(r.lastSuccess)
	}
	switch {
	case exists && !r.due.After(now):
		return j.start(term, r, now)
	case isTooFar:
		j.runner.NotDue()
		return min(r.due.Sub(now), rereadEvery), true
	case exists && j.hasSpec(r):
		j.runner.NotDue()
		return r.due.Sub(now), true
	case err == nil:
		err = j.write(term, nil, r, j.plan(r, now), nil)
	}
	if err != nil && term.Err() == nil {
		j.runner.End(term, time.Since(begin), pass.Failed, j.withRepair(term, err))
	}
	return 0, err == nil
}

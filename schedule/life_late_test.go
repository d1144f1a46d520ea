package schedule_test

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

// isDone is true when the only job has no outstanding run, and counts neither as failing nor as crashing.
const isDone = `SELECT next_due > now() AND ended IS NOT NULL AND failures = 0 AND error = ''
	FROM plexsphere_schedule JOIN plexsphere_schedule_attempts USING (name)`

// returningLeader returns a replica that leads again soon after a term, and whose job is due.
func returningLeader(t *testing.T, db *pgtest.DB, pool *pgxpool.Pool) *replica {
	t.Helper()
	spec := farDaily()
	addDue(t, db, spec, "invoices")
	return newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: 2 * time.Second}, pool, spec)
}

// S2: A function that returns nil after its term runs again on the same replica, also for the next due time.
func TestNilAfterTheTermIsRepeated(t *testing.T) {
	t.Parallel()
	db := database(t)
	pool := db.Pool(t)
	r := returningLeader(t, db, pool)
	var calls atomic.Int32
	r.run(t, func(ctx context.Context, _ time.Time) error {
		if calls.Add(1)%2 == 1 {
			<-ctx.Done()
		}
		return nil
	})

	r.awaitThat(t, "the job runs", func() bool { return calls.Load() == 1 })
	loseLock(t, db)
	await(t, db, isDone)
	if got := calls.Load(); got != 2 {
		t.Fatalf("%d calls after a lost lock, want 2", got)
	}

	if err := schedule.RunNow(t.Context(), pool, schedule.Ref{Name: "invoices"}); err != nil {
		t.Fatal(err)
	}
	r.awaitThat(t, "the job runs", func() bool { return calls.Load() == 3 })
	_ = r.elector.StepDown(t.Context(), 0)
	await(t, db, isDone)
	if got := calls.Load(); got != 4 {
		t.Errorf("%d calls after a step-down, want 4", got)
	}

	if failures := r.logs.With("tick failed"); failures != nil || r.metric("ticks_total", "ok") != 2 {
		t.Errorf("want two successes and no failure; log %q", r.logs.With(""))
	}
	if lost := r.metric("ticks_total", "lost"); lost != 2 || r.logs.With("may be unfinished") != nil {
		t.Errorf("%v runs count as cut short, want 2 and no warning; log %q", lost, r.logs.With(""))
	}
}

// S2: A job that outlasts each term is repeated only once.
func TestJobThatEndsItsOwnTermRunsTwice(t *testing.T) {
	t.Parallel()
	db := database(t)
	r := returningLeader(t, db, db.Pool(t))
	var calls atomic.Int32
	r.run(t, func(context.Context, time.Time) error {
		calls.Add(1)
		_ = r.elector.StepDown(t.Context(), 0)
		return nil
	})

	await(t, db, isDone)
	if got := calls.Load(); got != 2 {
		t.Errorf("%d calls, want 2", got)
	}
	warnings := r.logs.With("WARN background job may be unfinished")
	if len(warnings) != 1 || !strings.Contains(warnings[0], "loop=invoices due=") {
		t.Errorf("want one warning with the job and its due time; log %q", r.logs.With(""))
	}
}

// S2: If the term ends between the function's nil and the write of the row, the same replica repeats only the write.
func TestNilWithinTheTermIsNotRepeated(t *testing.T) {
	t.Parallel()
	db := database(t)
	var r *replica
	var calls atomic.Int32
	stepDown := sync.OnceFunc(func() { _ = r.elector.StepDown(t.Context(), 0) })
	r = returningLeader(t, db, db.Pool(t, func(c *pgxpool.Config) {
		c.ConnConfig.Tracer = statementHook{"UPDATE", func() {
			if calls.Load() > 0 && r.elector.IsLeader() {
				stepDown()
			}
		}}
	}))
	r.run(t, func(context.Context, time.Time) error {
		calls.Add(1)
		return nil
	})

	await(t, db, isDone)
	if got := calls.Load(); got != 1 || r.logs.With("lock released") == nil {
		t.Errorf("%d calls, want one call and a step-down; log %q", got, r.logs.With(""))
	}
	if lines := r.logs.With("repeats an unfinished run"); lines != nil {
		t.Errorf("the log speaks of a repeat, although the work is done: %q", lines)
	}
}

// S5: With New, nil is a success even after the Timeout. An error gets the run repeated.
func TestOnlyAnErrorRepeatsWorkOutsideAfterItsTimeout(t *testing.T) {
	t.Parallel()
	db, spec := database(t), farDaily()
	addDue(t, db, spec, "invoices")
	r := newReplica(t, db.Pool(t), "", spec)
	r.Timeout = time.Millisecond
	var calls atomic.Int32
	r.run(t, func(ctx context.Context, _ time.Time) error {
		<-ctx.Done()
		if calls.Add(1) == 1 {
			return ctx.Err()
		}
		return nil
	})

	r.awaitIdle(t, db)
	if got := calls.Load(); got != 2 {
		t.Errorf("%d calls, want 2", got)
	}
}

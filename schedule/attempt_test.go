package schedule_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

const keepsBeingInterrupted = "WARN background job keeps being interrupted"

// awaitJob waits until the reader's view of the job with this name meets the condition.
func awaitJob(t *testing.T, db *pgtest.DB, name string, holds func(jobtable.Job) bool) (found jobtable.Job) {
	t.Helper()
	conn := db.Connect(t).PgConn()
	pgtest.Eventually(t, maxWait, "the job is as expected", func() (bool, string) {
		tables, err := jobtable.Find(t.Context(), conn, "")
		if err != nil {
			return false, err.Error()
		}
		jobs, _, err := tables.Read(t.Context(), conn, true)
		for _, found = range jobs {
			if found.Name == name {
				return holds(found), fmt.Sprintf("%+v", found)
			}
		}
		return false, fmt.Sprint(err)
	})
	return found
}

func inState(state jobtable.State) func(jobtable.Job) bool {
	return func(j jobtable.Job) bool { return j.State == state }
}

// store creates both tables, and yearly jobs that are due.
func store(t *testing.T, db *pgtest.DB, names ...string) {
	t.Helper()
	addDue(t, db, "@yearly", names...)
	execute(t, db, schedule.AttemptsSQL)
}

// S13: The table has the replica, the length and the failures of the last attempt. The error stays after a success.
func TestLastAttemptIsRecorded(t *testing.T) {
	t.Parallel()
	db := database(t)
	pool, results := db.Pool(t), make(chan error)
	newReplicaWith(t, leader.Config{Pool: pool, Name: "api-1"}, pool, "@every 50ms").run(t,
		func(ctx context.Context, _ pgx.Tx, _ time.Time) error {
			select {
			case err := <-results:
				time.Sleep(10 * time.Millisecond)
				return err
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	if j := awaitJob(t, db, "invoices", inState(jobtable.Running)); j.Replica != "api-1" || j.Began.IsZero() {
		t.Errorf("%+v", j)
	}
	results <- errors.New("first")
	results <- errors.New("\x00\xff" + strings.Repeat("ä", 1000))
	failing := awaitJob(t, db, "invoices", func(j jobtable.Job) bool { return j.Failures == 2 })
	if failing.State != jobtable.Failing || failing.ErrorAt.IsZero() || len(failing.Error) < 1020 {
		t.Errorf("%+v", failing)
	}
	await(t, db, "SELECT octet_length(error) <= 1024 FROM plexsphere_schedule_attempts")
	close(results) // so each run succeeds
	j := awaitJob(t, db, "invoices", func(j jobtable.Job) bool { return j.Failures == 0 && !j.LastSuccess.IsZero() })
	if j.Error != failing.Error || !j.ErrorAt.Equal(failing.ErrorAt) {
		t.Errorf("after a success: %+v", j)
	}
	awaitJob(t, db, "invoices", func(j jobtable.Job) bool { return j.Took >= 10*time.Millisecond })
}

// S14: Runs that a stop or a step-down has cut short are no interruptions. Those of lost terms are, and the second one
// in a row is named.
func TestOnlyLostTermsInterruptAJob(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "invoices")
	pool, runs := db.Pool(t), new(atomic.Int32)
	r := newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: 2 * time.Second}, pool, "@yearly")
	job := r.job(t, "invoices", func(ctx context.Context, _ time.Time) error {
		runs.Add(1)
		<-ctx.Done()
		return ctx.Err()
	})
	r.start(t)
	var stop context.CancelFunc
	stopped := make(chan error, 1)
	start := func() {
		var ctx context.Context
		ctx, stop = context.WithCancel(t.Context())
		go func() { stopped <- job.Run(ctx) }()
	}
	start()
	defer func() { stop(); <-stopped }()
	restart := func() { stop(); <-stopped; start() }
	stepDown := func() { _ = r.elector.StepDown(t.Context(), 0) }
	lose := func() { loseLock(t, db) }
	for i, end := range []func(){restart, stepDown, restart, stepDown, lose, lose} {
		r.awaitThat(t, "the job runs", func() bool { return int(runs.Load()) > i })
		if warnings := r.logs.With(keepsBeingInterrupted); len(warnings) > 0 {
			t.Fatalf("after %d ends: %q", i, warnings)
		}
		end()
	}
	j := awaitJob(t, db, "invoices", inState(jobtable.Failing))
	r.awaitLog(t, keepsBeingInterrupted)
	warnings := r.logs.With(keepsBeingInterrupted + ", so it may crash its process loop=invoices due=")
	if !strings.HasPrefix(j.Error, "2 attempts in a row were interrupted") ||
		len(warnings) != 1 || !strings.Contains(warnings[0], " times=2 ") {
		t.Errorf("%+v; log %q", j, r.logs.With(""))
	}
}

// statementCounts counts the readings of one job's row, and of all rows.
type statementCounts struct{ rows, lists atomic.Int32 }

func (c *statementCounts) TraceQueryStart(ctx context.Context, _ *pgx.Conn, q pgx.TraceQueryStartData) context.Context {
	if strings.Contains(q.SQL, "AS one LEFT JOIN") {
		c.rows.Add(1)
	} else if strings.Contains(q.SQL, "AS due LEFT JOIN") {
		c.lists.Add(1)
	}
	return ctx
}

func (*statementCounts) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

type acquireHook struct {
	statementCounts
	hook func(context.Context)
}

func (a *acquireHook) TraceAcquireStart(ctx context.Context, _ *pgxpool.Pool, _ pgxpool.TraceAcquireStartData,
) context.Context {
	a.hook(ctx)
	return ctx
}

func (*acquireHook) TraceAcquireEnd(context.Context, *pgxpool.Pool, pgxpool.TraceAcquireEndData) {}

package schedule_test

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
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
	lose := func() {
		execute(t, db, `SELECT pg_terminate_backend(pid) FROM pg_locks JOIN pg_database AS d ON d.oid = database
			WHERE classid = 1886156915 AND objsubid = 2 AND datname = current_database()`)
	}
	for i, end := range []func(){restart, stepDown, restart, stepDown, lose, lose} {
		r.awaitThat(t, "the job runs", func() bool { return int(runs.Load()) > i })
		if warnings := r.logs.With(keepsBeingInterrupted); len(warnings) > 0 {
			t.Fatalf("after %d ends: %q", i, warnings)
		}
		end()
	}
	j := awaitJob(t, db, "invoices", inState(jobtable.Failing))
	if !strings.HasPrefix(j.Error, "2 attempts in a row were interrupted") ||
		len(r.logs.With(keepsBeingInterrupted+", so it may crash its process loop=invoices times=2")) != 1 {
		t.Errorf("%+v; log %q", j, r.logs.With(""))
	}
}

// S14: Interrupted jobs take turns. An attempt whose due time has run since, as on an earlier release, is forgotten.
func TestInterruptedJobsRunOneAtATime(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "a", "b", "c", "settled")
	execute(t, db, `INSERT INTO plexsphere_schedule_attempts
		(election, name, due, began, failures, interruptions, error_at)
		SELECT election, name, next_due, now(), 0, 0, NULL FROM plexsphere_schedule WHERE name <> 'settled'
		UNION SELECT election, name, next_due - interval '1 day', now(), 7, 7, now()
		FROM plexsphere_schedule WHERE name = 'settled';
		UPDATE plexsphere_schedule SET last_due = next_due - interval '1 day' WHERE name = 'settled'`)
	awaitJob(t, db, "a", inState(jobtable.Interrupted))
	awaitJob(t, db, "settled", func(j jobtable.Job) bool { return j.State == jobtable.OK && j.Failures == 0 })
	r := newReplica(t, db.Pool(t), "", "@yearly")
	var running atomic.Int32
	settled := make(chan struct{})
	alone := func(context.Context, time.Time) error {
		defer running.Add(-1)
		if running.Add(1) > 1 {
			t.Error("two interrupted jobs run together")
		}
		<-settled
		time.Sleep(50 * time.Millisecond)
		return nil
	}
	r.start(t, r.job(t, "a", alone), r.job(t, "b", alone), r.job(t, "c", alone),
		r.job(t, "settled", func(context.Context, time.Time) error { close(settled); return nil }))
	await(t, db, `SELECT count(*) = 4 FROM plexsphere_schedule_attempts
		WHERE ended IS NOT NULL AND failures + interruptions = 0`)
	if warnings := r.logs.With(keepsBeingInterrupted); len(warnings) > 0 {
		t.Errorf("%q", warnings)
	}
}

// S15: With only the rights on the first table, jobs run, and one warning names the SQL. After it, attempts are
// recorded without a restart. If the second table then vanishes, the jobs still go on.
func TestJobsDoWithoutTheSecondTable(t *testing.T) {
	t.Parallel()
	db := database(t)
	role := db.Name + "_plain"
	execute(t, db, schedule.TableSQL+fmt.Sprintf(`; REVOKE CREATE ON SCHEMA public FROM PUBLIC; CREATE USER %s;
		GRANT SELECT, INSERT, UPDATE ON plexsphere_schedule, runs TO %[1]s`, role))
	pool := db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = role })
	r := newReplicaWith(t, leader.Config{Pool: pool}, pool, "@every 50ms")
	r.start(t, r.job(t, "a", record), r.job(t, "b", record))
	await(t, db, "SELECT count(*) > 10 FROM runs")
	warnings := r.logs.With("WARN background jobs cannot be paused")
	if len(warnings) != 1 || !strings.Contains(warnings[0], "schedule.AttemptsSQL") {
		t.Fatalf("%q", warnings)
	}
	_, grant, _ := strings.Cut(warnings[0], "GRANT")
	execute(t, db, schedule.AttemptsSQL+"; GRANT"+grant)
	await(t, db, "SELECT count(began) = 2 FROM plexsphere_schedule_attempts")
	execute(t, db, "DROP TABLE plexsphere_schedule_attempts; DELETE FROM runs")
	await(t, db, "SELECT count(*) > 10 FROM runs")
	if failures := r.logs.With("tick failed"); len(failures) > 0 {
		t.Errorf("%q", failures)
	}
}

// S8: Jobs that wait send no statement of their own. One statement for all of them notices a change of a row.
func TestOneStatementWatchesAllJobs(t *testing.T) {
	t.Parallel()
	db := database(t)
	var counts statementCounts
	pool := db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.Tracer = &counts })
	r := newReplica(t, pool, "", "@yearly")
	var jobs []*schedule.Job
	for i := range 20 {
		jobs = append(jobs, r.job(t, fmt.Sprint(i), record))
	}
	begin := time.Now()
	r.start(t, jobs...)
	r.awaitThat(t, "each job has read its new row", func() bool { return counts.rows.Load() >= 40 })
	execute(t, db, "UPDATE plexsphere_schedule SET next_due = now() WHERE name = '7'")
	await(t, db, "SELECT count(*) = 1 FROM runs")
	most := int32(time.Since(begin)/leader.DefaultCheckInterval) + 1
	if lists := counts.lists.Load(); lists == 0 || lists > most {
		t.Errorf("%d statements for all jobs, want 1 to %d", lists, most)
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

// S14: An interrupted job that runs for long does not keep the other interrupted ones waiting.
func TestInterruptedJobPassesItsTurnOn(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "a", "b")
	execute(t, db, `INSERT INTO plexsphere_schedule_attempts (election, name, due, began)
		SELECT election, name, next_due, now() FROM plexsphere_schedule`)
	r := newReplica(t, db.Pool(t), "", "@yearly")
	var running atomic.Int32
	work := func(context.Context, time.Time) error { running.Add(1); <-t.Context().Done(); return nil }
	r.start(t, r.job(t, "a", work), r.job(t, "b", work))
	r.awaitThat(t, "both jobs run", func() bool { return running.Load() == 2 })
}

// S16: While a restore has not yet added the key of the second table, other jobs run without a record. A pause holds.
func TestPauseHoldsWhileAttemptsCannotBeRecorded(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "paused")
	execute(t, db, `ALTER TABLE plexsphere_schedule_attempts DROP CONSTRAINT plexsphere_schedule_attempts_pkey;
		INSERT INTO plexsphere_schedule_attempts (election, name, paused_until)
		SELECT election, name, now() + interval '1h' FROM plexsphere_schedule`)
	r := newReplica(t, db.Pool(t), "", "@every 50ms")
	r.start(t, r.job(t, "other", record))
	await(t, db, "SELECT count(*) > 0 FROM runs")
	paused := r.job(t, "paused", func(context.Context, time.Time) error { t.Error("the paused job runs"); return nil })
	go func() { _ = paused.Run(t.Context()) }()
	r.awaitLog(t, "background job is paused loop=paused")
}

// S15: Without the second table, the job that watches the rows and those that search for that table do not block each
// other, even if the latter have all connections.
func TestSearchForTheSecondTableBlocksNoConnection(t *testing.T) {
	t.Parallel()
	db := database(t)
	execute(t, db, schedule.TableSQL+fmt.Sprintf(`; REVOKE CREATE ON SCHEMA public FROM PUBLIC; CREATE USER %s;
		GRANT SELECT, INSERT, UPDATE ON plexsphere_schedule, runs TO %[1]s`, db.Name))
	var isInjected atomic.Bool
	pool := db.Pool(t, func(c *pgxpool.Config) {
		c.ConnConfig.User, c.ConnConfig.Tracer = db.Name, &acquireHook{hook: func(ctx context.Context) {
			if strings.Contains(string(debug.Stack()), "(*rowCache).currentView") {
				isInjected.Store(true)
				<-ctx.Done() // as if the other jobs had taken all connections
			}
		}}
	})
	r := newReplicaWith(t, leader.Config{Pool: db.Pool(t), CheckInterval: time.Minute}, pool, "@yearly")
	waiting := r.job(t, "waits", record)
	r.Spec = "@every 100ms"
	r.start(t, waiting, r.job(t, "runs", record))
	r.awaitThat(t, "the job that watches waits for a connection", isInjected.Load)
	execute(t, db, "DELETE FROM runs")
	await(t, db, "SELECT count(*) > 3 FROM runs")
}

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

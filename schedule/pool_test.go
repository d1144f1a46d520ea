package schedule_test

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"weak"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/schedule"
)

// S9: 50 jobs of two elections are due together, and each uses the pool beside its transaction. All commit on a pool
// of 4, although the last one waits for longer than its Timeout.
func TestJobsThatAreDueTogetherLeaveRoomInThePool(t *testing.T) {
	t.Parallel()
	db, spec := database(t), farDaily()
	pool := db.Pool(t, maxConns(4))
	replicas := []*replica{newReplica(t, pool, "", spec), newReplica(t, pool, "billing", spec)}
	var jobs [2][]*schedule.Job
	for _, r := range replicas {
		r.Timeout = 5 * time.Second
	}
	for i := range 50 {
		jobs[i%2] = append(jobs[i%2], replicas[i%2].job(t, fmt.Sprint("job", i),
			func(ctx context.Context, tx pgx.Tx, due time.Time) error {
				time.Sleep(400 * time.Millisecond)
				if _, err := pool.Exec(ctx, "SELECT 1"); err != nil {
					return err
				}
				return insertRun(ctx, tx, due)
			}))
	}
	for i, r := range replicas { // only to create the rows
		r.start(t, jobs[i]...)
	}
	await(t, db, "SELECT count(*) = 50 FROM plexsphere_schedule")
	for _, r := range replicas {
		r.stop()
	}
	execute(t, db, "UPDATE plexsphere_schedule SET next_due = now()")
	for i, r := range replicas {
		r.start(t, jobs[i]...)
	}
	await(t, db, "SELECT count(*) = 50 FROM runs")
	await(t, db, "SELECT max(last_success) - min(last_success) > '5s' FROM plexsphere_schedule")
	if failures := append(replicas[0].logs.With("tick failed"), replicas[1].logs.With("tick failed")...); failures != nil {
		t.Error(failures)
	}
}

// S9: While a job hangs in the only slot, another one waits, says so, and shows as overdue and not as running. A job
// of New goes on. A drain neither starts the waiting job nor waits for it.
func TestJobWaitsForASlot(t *testing.T) {
	t.Parallel()
	db, spec := database(t), farDaily()
	addDue(t, db, spec, "a", "b")
	r := newReplica(t, db.Pool(t, maxConns(2)), "", spec)
	var logs syncbuf.Buffer
	r.Logger = slog.New(slog.NewTextHandler(&logs, nil))
	var began, calls atomic.Int64
	hanging, finish := context.WithCancel(t.Context())
	hang := func(ctx context.Context, tx pgx.Tx, due time.Time) error {
		began.Add(1)
		<-hanging.Done()
		return insertRun(ctx, tx, due)
	}
	a, b := r.job(t, "a", hang), r.job(t, "b", hang)
	r.Spec = "@every 20ms"
	r.start(t, a, b, r.job(t, "outside", func(context.Context, time.Time) error { calls.Add(1); return nil }))
	r.awaitThat(t, "a run", func() bool { return began.Load() > 0 })
	waiting := map[float64]string{0: "a", 1: "b"}[r.metric("running", "a")]
	r.awaitThat(t, "a warning", func() bool {
		return strings.Contains(logs.String(), `"background work waits for a connection" loop=`+waiting)
	})
	before := calls.Load()
	r.awaitThat(t, "runs of the job of New", func() bool { return calls.Load() > before+2 })
	if due := r.metric("due_timestamp_seconds", waiting); due < 0 || due > float64(time.Now().Unix()) ||
		r.metric("running", waiting) != 0 || r.metric("pass_start_timestamp_seconds", waiting) != -1 {
		t.Errorf("job %s counts as running, or is not due: %f", waiting, due)
	}
	r.signal()
	finish()
	r.stop()
	await(t, db, "SELECT count(*) = 1 FROM runs")
	if late := r.logs.With("before its work has finished"); began.Load() != 1 || late != nil {
		t.Errorf("%d runs began; %q", began.Load(), late)
	}
}

// S9: A pool of one connection runs its jobs one by one.
func TestJobsShareAPoolOfOne(t *testing.T) {
	t.Parallel()
	db, spec := database(t), farDaily()
	addDue(t, db, spec, "a", "b")
	r := newReplica(t, db.Pool(t, maxConns(1)), "", spec)
	r.start(t, r.job(t, "a", insertRun), r.job(t, "b", insertRun))
	await(t, db, "SELECT count(*) = 2 FROM runs")
}

func TestStoppedJobKeepsNoPoolInMemory(t *testing.T) {
	t.Parallel()
	pool, err := pgxpool.New(t.Context(), database(t).DSN)
	if err != nil {
		t.Fatal(err)
	}
	config := schedule.Config{Name: "a", Spec: "@daily", Pool: pool, Leader: &leadertest.Elector{}}
	job, err := schedule.NewTx(config, insertRun)
	stopped, stop := context.WithCancel(t.Context())
	if stop(); err != nil || job.Run(stopped) != nil {
		t.Fatal(err)
	}
	pool.Close()
	closed := weak.Make(pool)
	pgtest.Eventually(t, maxWait, "the pool is collected", func() (bool, string) {
		runtime.GC()
		return closed.Value() == nil, ""
	})
}

// keepFull lets clients send one request after another, until the test ends.
func keepFull(t *testing.T, pool *pgxpool.Pool, clients int, takes time.Duration) {
	t.Helper()
	before := pool.Stat().EmptyAcquireCount()
	for range clients {
		go func() {
			for t.Context().Err() == nil {
				_ = pool.AcquireFunc(t.Context(), func(*pgxpool.Conn) error { time.Sleep(takes/2 + rand.N(takes)); return nil })
			}
		}()
	}
	pgtest.Eventually(t, maxWait, "requests queue", func() (bool, string) {
		return pool.Stat().EmptyAcquireCount() > before+int64(clients), ""
	})
}

// S9: A job uses one connection from its admission to its commit. Had it returned the connection in between, the next
// job could have counted on it.
func TestJobKeepsItsConnectionUntilItsTransaction(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "invoices")
	var acquires, byThen atomic.Int32
	pool := db.Pool(t, func(c *pgxpool.Config) {
		c.PrepareConn = func(context.Context, *pgx.Conn) (bool, error) { acquires.Add(1); return true, nil }
	})
	r := newReplicaWith(t, leader.Config{Pool: db.Pool(t)}, pool, "@yearly").start(t)
	r.awaitLog(t, "lock acquired") // a standby would look for the row
	job := r.job(t, "invoices", func(context.Context, pgx.Tx, time.Time) error {
		byThen.Store(acquires.Load())
		return nil
	})
	go func() { _ = job.Run(t.Context()) }()
	r.awaitThat(t, "a run", func() bool { return byThen.Load() > 0 })
	if byThen.Load() != 2 {
		t.Errorf("%d connections were acquired, want one to read the row and one for the run", byThen.Load())
	}
}

// S9: The pool's one warning names the job that waits, even if a long job has filled the pool before.
func TestWarningNamesTheJobThatWaits(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "long")
	pool := db.Pool(t, maxConns(1))
	r := newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: time.Second}, pool, "@yearly")
	isRunning := make(chan struct{})
	r.start(t, r.job(t, "long", func(context.Context, pgx.Tx, time.Time) error {
		close(isRunning)
		<-t.Context().Done()
		return nil
	}))
	<-isRunning
	await(t, db, "SELECT now() - began > '1s' FROM plexsphere_schedule_attempts") // for longer than a check interval
	late := r.job(t, "late", insertRun)
	go func() { _ = late.Run(t.Context()) }()
	r.awaitLog(t, "background work waits for a connection")
	if lines := r.logs.With("waits for a connection"); len(lines) != 1 || !strings.Contains(lines[0], "loop=late") {
		t.Error(lines)
	}
}

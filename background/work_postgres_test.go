package background_test

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

const maxWait = time.Minute

func poolOf(t *testing.T, db *pgtest.DB, size int32) *pgxpool.Pool {
	t.Helper()
	return db.Pool(t, func(c *pgxpool.Config) { c.MaxConns = size })
}

// Each pass and each job also uses the pool beside its transaction. The loops are hourly, so they succeed when a term
// begins or not at all.
func TestPostgresTwentyPiecesOfWorkShareAPoolOfFour(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	pool, conn := poolOf(t, db, 4), db.Connect(t)
	if _, err := conn.Exec(t.Context(), "CREATE TABLE done (name text, fence bigint)"); err != nil {
		t.Fatal(err)
	}
	r := newReplica(t, background.Config{Pool: pool, CheckInterval: 2 * time.Second})
	for i := range 20 {
		name := fmt.Sprint("work ", i)
		work := func(ctx context.Context, tx pgx.Tx, _ time.Time) error {
			fence, _ := leader.FenceFrom(ctx)
			if _, err := tx.Exec(ctx, "INSERT INTO done SELECT $1, $2 FROM pg_sleep(0.05)", name, fence); err != nil {
				return err
			}
			return pool.Ping(ctx)
		}
		if i < 5 {
			r.CronTx(name, "@every 1s", work)
			continue
		}
		r.Every(name, time.Hour, func(ctx context.Context) error {
			return leader.BeginFunc(ctx, pool, func(tx pgx.Tx) error { return work(ctx, tx, time.Time{}) })
		})
	}
	r.run(t)
	for range 2 {
		pgtest.Eventually(t, maxWait, "all work succeeds in this term", func() (bool, string) {
			var n int
			fence, _ := r.Elector().Fence()
			err := conn.QueryRow(t.Context(), "SELECT count(DISTINCT name) FROM done WHERE fence = $1", fence).Scan(&n)
			return n == 20, fmt.Sprint(n, err, r.logs.With(""))
		})
		if err := r.Elector().StepDown(t.Context(), 0); err != nil {
			t.Log(err) // the session closes instead
		}
	}
}

// Four transactions that each wait for a fifth connection would never end.
func TestPostgresWorkOfEverywhereLeavesRoomInThePool(t *testing.T) {
	t.Parallel()
	const size = 4
	pool, done := poolOf(t, pgtest.Database(t), size), make(chan error, size)
	r := newReplica(t, background.Config{Pool: pool})
	work := func(ctx context.Context) error {
		return leader.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, "SELECT pg_sleep(0.5)")
			return cmp.Or(err, pool.Ping(ctx))
		})
	}
	for i := range size {
		r.Everywhere(fmt.Sprint("work ", i), func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, maxWait)
			defer cancel()
			term, end, err := r.Elector().Wait(ctx)
			if err == nil {
				defer end()
				err = work(term)
			}
			done <- err
			return nil
		})
	}
	r.run(t)
	for range size {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
}

func TestPostgresTransactionInsideAnotherNeedsNoPlace(t *testing.T) {
	t.Parallel()
	pool, done := poolOf(t, pgtest.Database(t), 2), make(chan error, 1)
	r := newReplica(t, background.Config{Pool: pool})
	r.WhileLeader("nested", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, maxWait)
		defer cancel()
		done <- leader.BeginFunc(ctx, pool, func(pgx.Tx) error {
			return leader.BeginFunc(ctx, pool, func(pgx.Tx) error { return nil })
		})
		return nil
	})
	r.run(t)
	if err := <-done; err != nil {
		t.Error(err)
	}
}

// T13: A pool that is too small gets one line, however many passes wait for it, guarded or not.
func TestFullPoolIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := leadertest.NewServer(t).Client("a").Pool(t, func(c *pgxpool.Config) { c.MaxConns = 1 })
		r := newReplica(t, background.Config{Pool: pool})
		r.WhileLeader("export", func(ctx context.Context) error {
			return pool.AcquireFunc(ctx, func(*pgxpool.Conn) error { return sleep(ctx, time.Hour) })
		})
		for i := range 5 {
			r.Every(fmt.Sprint("plain ", i), time.Second, func(ctx context.Context) error { return pool.Ping(ctx) })
			r.Every(fmt.Sprint("guarded ", i), time.Second, func(ctx context.Context) error {
				return leader.BeginFunc(ctx, pool, func(pgx.Tx) error { return nil })
			})
		}
		r.run(t)
		synctest.Sleep(time.Minute)
		if len(r.logs.With("max_conns=1")) != 1 {
			t.Errorf("%q", r.logs.With(""))
		}
	})
}

func TestPostgresJobHasItsOptions(t *testing.T) {
	t.Parallel()
	zone, runs := time.FixedZone("east", 3600), make(chan string, 1)
	pool := poolOf(t, pgtest.Database(t), 4)
	if _, err := pool.Exec(t.Context(), "CREATE SCHEMA jobs"); err != nil {
		t.Fatal(err)
	}
	r := newReplica(t, background.Config{Pool: pool, Schema: "jobs"})
	r.CronTx("report", "@every 100ms", func(ctx context.Context, tx pgx.Tx, due time.Time) error {
		_, hasDeadline := ctx.Deadline()
		var level string
		_ = tx.QueryRow(ctx, "SHOW transaction_isolation").Scan(&level)
		select {
		case runs <- fmt.Sprint(due.Location(), hasDeadline, " ", level):
		default:
		}
		return nil
	}, background.In(zone), background.Timeout(time.Hour), background.Isolation(pgx.Serializable))
	r.run(t)
	select {
	case got := <-runs:
		err := pool.QueryRow(t.Context(), "SELECT FROM jobs.plexsphere_schedule").Scan()
		if got != "east true serializable" || err != nil {
			t.Errorf("zone, deadline and level: %s; row: %v", got, err)
		}
	case <-time.After(maxWait):
		t.Errorf("no run; log: %q", r.logs.With(""))
	}
}

func TestPostgresServiceOfTheExampleRuns(t *testing.T) {
	t.Parallel()
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	pool, returned := poolOf(t, pgtest.Database(t), 4), make(chan error, 1)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	go func() { returned <- runService(ctx, pool, address) }()
	for path, want := range map[string]string{
		"/readyz": "ok\n", "/metrics": `last_success_timestamp_seconds{loop="rate-budget-sweep"}`,
	} {
		pgtest.Eventually(t, maxWait, path+" has "+want, func() (bool, string) {
			response, err := http.Get("http://" + address + path)
			if err != nil {
				return false, err.Error()
			}
			defer response.Body.Close()
			body, _ := io.ReadAll(response.Body)
			return strings.Contains(string(body), want), string(body)
		})
	}
	stop()
	if err := <-returned; err != nil {
		t.Error(err)
	}
}

// A hook refuses every connection. A loop that needs none succeeds, but that does not keep the lock from the replica
// whose jobs can run.
func TestPostgresLeaderWhoseJobsCannotStartYields(t *testing.T) {
	t.Parallel()
	db, ran := pgtest.Database(t), make(chan struct{})
	done := sync.OnceFunc(func() { close(ran) })
	start := func(pool *pgxpool.Pool) *replica {
		r := newReplica(t, background.Config{Pool: pool, CheckInterval: time.Second})
		r.Every("without the database", 100*time.Millisecond, nothing)
		r.Cron("report", "@every 100ms", func(context.Context, time.Time) error { done(); return nil })
		return r.run(t)
	}
	broken := start(db.Pool(t, func(c *pgxpool.Config) {
		c.PrepareConn = func(context.Context, *pgx.Conn) (bool, error) { return true, errBroken }
	}))
	pgtest.Eventually(t, maxWait, "the broken replica leads", func() (bool, string) { return broken.IsLeader(), "" })
	start(poolOf(t, db, 4))
	select {
	case <-ran:
	case <-time.After(maxWait):
		t.Errorf("no run; log: %q", broken.logs.With("leader"))
	}
}

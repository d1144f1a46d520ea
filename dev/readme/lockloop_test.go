package readme

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// lockLoop runs work on the replica that holds the lock.
func lockLoop(ctx context.Context, pool *pgxpool.Pool, key int64, work func(context.Context) error) error {
	conn, err := pool.Acquire(ctx)
	if err != nil {
		return err
	}
	defer conn.Release()
	for range time.Tick(time.Second) {
		var locked bool
		if err := conn.QueryRow(ctx, `SELECT pg_try_advisory_lock($1)`, key).Scan(&locked); err != nil {
			return err
		}
		if locked {
			break
		}
	}
	defer conn.Exec(context.WithoutCancel(ctx), `SELECT pg_advisory_unlock($1)`, key)
	return work(ctx)
}

// electorLoop runs work on the leader, once in each term.
func electorLoop(ctx context.Context, pool *pgxpool.Pool, key int64, work func(context.Context) error) error {
	bg, err := background.New(background.Config{Pool: pool, Key: lockkey.Bigint(key)})
	if err != nil {
		return err
	}
	bg.WhileLeader("work", work)
	return bg.Run(ctx)
}

// During a rolling update, old and new replicas share one lock. Leadership passes from old to new, and back in a
// rollback.
func TestOldLockLoopAndElectorShareOneLock(t *testing.T) {
	newDefaultRegistry(t)
	db := pgtest.Database(t)
	type run func(context.Context, *pgxpool.Pool, int64, func(context.Context) error) error
	working := make(chan string)
	start := func(name string, run run) (stop func()) {
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		pool := db.Pool(t)
		go func() {
			ended <- run(ctx, pool, 42, func(term context.Context) error {
				working <- name
				<-term.Done()
				working <- name + " has stopped"
				return nil
			})
		}()
		return func() {
			cancel()
			requireNext(t, working, name+" has stopped")
			if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
	stopOld := start("old", lockLoop)
	requireNext(t, working, "old")
	stopNew := start("new", electorLoop)
	stopOld()
	requireNext(t, working, "new")
	stopRolledBack := start("rolled back", lockLoop)
	stopNew()
	requireNext(t, working, "rolled back")
	stopRolledBack()
}

// The work fails for longer than its restarts last. The metrics say so, and the work resumes after the outage.
func TestWorkOfTheGuideResumesAfterALongOutage(t *testing.T) {
	const exhausted = `plexsphere_worker_exhausted{worker="work"} `
	newDefaultRegistry(t)
	synctest.Test(t, func(t *testing.T) {
		pool := leadertest.NewServer(t).Client("replica").Pool(t)
		repair := time.Now().Add(time.Hour)
		var isWorking atomic.Bool
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		running.Go(func() {
			if err := electorLoop(ctx, pool, 42, func(term context.Context) error {
				if time.Now().Before(repair) {
					return errors.New("a dependency is down")
				}
				isWorking.Store(true)
				<-term.Done()
				return nil
			}); err != nil {
				t.Error(err)
			}
		})
		time.Sleep(time.Until(repair) - time.Second)
		requireMetric(t, exhausted+"1")
		synctest.Sleep(time.Second + time.Minute)
		if !isWorking.Load() {
			t.Error("a minute after the outage, the work has not resumed")
		}
		time.Sleep(2 * time.Minute)
		requireMetric(t, exhausted+"0")
		requireMetric(t, "plexsphere_background_leader 1")
	})
}

// newDefaultRegistry gives the test the empty default registry of a new process. The test must not be parallel.
func newDefaultRegistry(t *testing.T) {
	registerer, gatherer, registry := prometheus.DefaultRegisterer, prometheus.DefaultGatherer, prometheus.NewRegistry()
	prometheus.DefaultRegisterer, prometheus.DefaultGatherer = registry, registry
	t.Cleanup(func() { prometheus.DefaultRegisterer, prometheus.DefaultGatherer = registerer, gatherer })
}

// requireMetric fails unless the handler that the guide names serves this line.
func requireMetric(t *testing.T, line string) {
	t.Helper()
	page := httptest.NewRecorder()
	promhttp.Handler().ServeHTTP(page, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
	if !strings.Contains(page.Body.String(), "\n"+line+"\n") {
		t.Errorf("the metrics lack %s:\n%s", line, page.Body)
	}
}

func requireNext(t *testing.T, events <-chan string, want string) {
	t.Helper()
	select {
	case got := <-events:
		if got != want {
			t.Fatalf("%s, want %s", got, want)
		}
	case <-time.After(time.Minute):
		t.Fatalf("no event in a minute, want %s", want)
	}
}

package background_test

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// S9: Jobs, guarded passes and boot passes each use the pool beside their transaction. The service holds connections
// for good, leaves at least two, and sends requests. All work succeeds, and each request is answered.
func TestPostgresWorkNeverBlocksTheService(t *testing.T) {
	t.Parallel()
	for size := int32(2); size <= 8; size++ {
		seed := rand.Uint64()
		t.Run(fmt.Sprint("pool of ", size), func(t *testing.T) {
			t.Parallel()
			t.Log("seed", seed)
			random, pool := rand.New(rand.NewPCG(seed, 0)), poolOf(t, pgtest.Database(t), size)
			holdForGood(t, pool, min(1+random.Int32N(size-1), size-2))
			mixWork(t, pool, size, random)
		})
	}
}

// S9: The same work succeeds beside a long job, while short requests keep the rest of the pool full.
func TestPostgresRequestsNeverStarveTheWork(t *testing.T) {
	t.Parallel()
	for size := int32(3); size <= 8; size++ {
		seed := rand.Uint64()
		t.Run(fmt.Sprint("pool of ", size), func(t *testing.T) {
			t.Parallel()
			t.Log("seed", seed)
			random, pool := rand.New(rand.NewPCG(seed, 0)), poolOf(t, pgtest.Database(t), size)
			holdForGood(t, pool, random.Int32N(size-2))
			other := newReplica(t, background.Config{Pool: pool, Election: "other", Drain: -1})
			var isRunning atomic.Bool
			other.CronTx("long", "@every 100ms", func(ctx context.Context, _ pgx.Tx, _ time.Time) error {
				isRunning.Store(true)
				return sleep(ctx, time.Hour)
			})
			other.run(t)
			pgtest.Eventually(t, maxWait, "the long job runs", func() (bool, string) { return isRunning.Load(), "" })
			for range 2 * size {
				takes := time.Duration(10+random.IntN(30)) * time.Millisecond
				go func() {
					for t.Context().Err() == nil {
						_ = pool.AcquireFunc(t.Context(), func(*pgxpool.Conn) error { return sleep(t.Context(), takes) })
					}
				}()
			}
			mixWork(t, pool, 3, random)
		})
	}
}

func holdForGood(t *testing.T, pool *pgxpool.Pool, count int32) {
	t.Helper()
	for range count {
		held, err := pool.Acquire(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(held.Release)
	}
}

// mixWork runs four times size pieces of work, and sends requests until each has succeeded.
func mixWork(t *testing.T, pool *pgxpool.Pool, size int32, random *rand.Rand) {
	t.Helper()
	r := newReplica(t, background.Config{Pool: pool, Drain: -1})
	var missing atomic.Int32
	for i := range 4 * size {
		name, length := fmt.Sprint("work ", i), time.Duration(1+random.IntN(30))*time.Millisecond
		missing.Add(1)
		done := sync.OnceFunc(func() { missing.Add(-1) })
		work := func(ctx context.Context, _ pgx.Tx, _ time.Time) error {
			err := cmp.Or(sleep(ctx, length), pool.Ping(ctx))
			if err == nil {
				done()
			}
			return err
		}
		guarded := func(ctx context.Context) error {
			return leader.BeginFunc(ctx, pool, func(tx pgx.Tx) error { return work(ctx, tx, time.Time{}) })
		}
		switch random.IntN(4) {
		case 0:
			r.CronTx(name, "@every 1s", work)
		case 1:
			r.Cron(name, "@every 1s", func(ctx context.Context, _ time.Time) error { return guarded(ctx) })
		case 2:
			r.Every(name, time.Second, guarded)
		default:
			r.Every(name, time.Hour, func(ctx context.Context) error {
				if _, hasTerm := leader.FenceFrom(ctx); hasTerm {
					return guarded(ctx)
				}
				return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error { return work(ctx, tx, time.Time{}) })
			}, background.Boot())
		}
	}
	r.run(t)
	defer func() { _ = r.stop() }()
	ctx, cancel := context.WithTimeout(t.Context(), maxWait)
	defer cancel()
	for missing.Load() > 0 || r.Ready(ctx) != nil {
		if _, err := pool.Exec(ctx, "SELECT pg_sleep(0.005)"); err != nil {
			t.Fatalf("request: %v; %d pieces of work have not succeeded; log: %q", err, missing.Load(), r.logs.With(""))
		}
		time.Sleep(time.Duration(random.IntN(20)) * time.Millisecond)
	}
	if failures := r.logs.With("failed"); len(failures) > 0 {
		t.Error(failures)
	}
}

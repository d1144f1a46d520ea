package background_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// scriptedPool returns a pool of that size on the scripted server.
func scriptedPool(t *testing.T, size int32) *pgxpool.Pool {
	t.Helper()
	return leadertest.NewServer(t).Client("a").Pool(t, func(c *pgxpool.Config) { c.MaxConns = size })
}

// S9: A boot pass takes its connections itself, so its slot must keep none from it.
func TestBootPassCanUseTheOnlyConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := scriptedPool(t, 1)
		r := newReplica(t, background.Config{Pool: pool, Leader: &leadertest.Elector{}})
		r.Every("sweep", time.Hour, pool.Ping, background.Boot(), background.Probe())

		r.run(t)
		synctest.Sleep(time.Second)

		if err := r.Ready(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// S9: The guarded transactions of work with a boot pass queue as all others do, and leave a connection free.
func TestPassesAfterTheBootPassLeaveRoomInThePool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size = 3
		pool := scriptedPool(t, size)
		r := newReplica(t, background.Config{Pool: pool, Drain: -1})

		var open atomic.Int32
		for i := range size {
			r.Every(fmt.Sprint("work ", i), time.Hour, func(ctx context.Context) error {
				return leader.BeginFunc(ctx, pool, func(pgx.Tx) error {
					open.Add(1)
					return sleep(ctx, time.Hour)
				})
			}, background.Boot())
		}

		r.run(t)
		synctest.Sleep(time.Minute)

		if open.Load() != size-1 {
			t.Errorf("%d open transactions in a pool of %d, want %d; log: %q", open.Load(), size, size-1, r.logs.With(""))
		}
	})
}

// A rollout can stop a replica during its boot pass. The log must not blame the work for that.
func TestStopDuringABootPassIsNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := leading(t)
		r.Every("sweep", time.Hour, takes(time.Minute), background.Boot())
		r.run(t)
		synctest.Sleep(time.Second)

		if err := r.stop(); err != nil {
			t.Error(err)
		}
		r.requireWarnings(t, 0)
	})
}

package background_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// R37: A drain says at once for which work it waits.
func TestDrainNamesItsWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, background.Config{Pool: leadertest.NewServer(t).Client("a").Pool(t)})
		long := func(ctx context.Context) error { return sleep(ctx, time.Hour) }
		r.Every("long", time.Minute, long)
		r.Every("quick", time.Minute, nothing)
		r.WhileLeader("self-paced", long)
		r.WhileLeader("batch", func(ctx context.Context) error { _, err := r.Do(ctx, long); return err })
		r.run(t)
		pass(time.Second)
		_ = r.stop()
		if lines := r.logs.With("limit=20s work=[batch long]"); len(lines) != 2 || !strings.Contains(lines[0], "waits for") {
			t.Errorf("%q", r.logs.With(""))
		}
	})
}

// R40: A leader yields if its only work is self-paced and fails on the closed pool.
func TestLeaderWithAClosedPoolYieldsForSelfPacedWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := leadertest.NewServer(t).Client("a").Pool(t)
		r := newReplica(t, background.Config{Pool: pool})
		r.WhileLeader("consumer", func(ctx context.Context) error { pool.Close(); return pool.Ping(ctx) })
		r.run(t)
		if pass(time.Minute); len(r.logs.With("leader yields")) == 0 {
			t.Errorf("%q", r.logs.With("leader"))
		}
	})
}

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

// S9: Repeated boot passes leave a connection for the election, and then their slots for the work of the term.
func TestRepeatedBootPassesLeaveRoomForATakeover(t *testing.T) {
	for _, size := range []int32{2, 4} {
		synctest.Test(t, func(t *testing.T) {
			server := leadertest.NewServer(t)
			old := newReplica(t, background.Config{Pool: server.Client("old").Pool(t)}).run(t)
			synctest.Sleep(time.Second)

			pool := server.Client("new").Pool(t, func(c *pgxpool.Config) { c.MaxConns = size })
			r := newReplica(t, background.Config{Pool: pool})
			var commits atomic.Int32
			write := func(ctx context.Context) error {
				return leader.BeginFunc(ctx, pool, func(pgx.Tx) error { commits.Add(1); return nil })
			}
			r.Every("without boot", time.Hour, write)
			for i := range 7 {
				var calls atomic.Int32
				r.Every(fmt.Sprint("work ", i), time.Hour, func(ctx context.Context) error {
					if _, inTerm := leader.FenceFrom(ctx); inTerm {
						return write(ctx)
					}
					if calls.Add(1) == 1 {
						return errBroken
					}
					return pool.AcquireFunc(ctx, func(*pgxpool.Conn) error { return sleep(ctx, time.Hour) })
				}, background.Boot(), background.Probe(), background.Timeout(5*time.Minute))
			}
			r.run(t)
			synctest.Sleep(90 * time.Second)
			if pool.Stat().AcquiredConns() == 0 {
				t.Errorf("pool of %d: no repeated pass holds a connection", size)
			}

			_ = old.stop()
			synctest.Sleep(10 * time.Second)
			if err := r.Ready(t.Context()); !r.IsLeader() || commits.Load() != 8 || err != nil {
				t.Errorf("pool of %d: leads %v with %d of 8 commits; Ready = %v", size, r.IsLeader(), commits.Load(), err)
			}
		})
	}
}

// lateBoots is a standby with a pool of four. The repeated boot passes of its seven loops keep a connection for five
// minutes, whatever their context says.
type lateBoots struct {
	*replica
	leader        *replica
	pool          *pgxpool.Pool
	commits, late atomic.Int32
	hasLongWork   atomic.Bool // From now on, each pass is a long transaction.
}

func startLateBoots(t *testing.T, period time.Duration) *lateBoots {
	t.Helper()
	server := leadertest.NewServer(t)
	r := &lateBoots{leader: newReplica(t, background.Config{Pool: server.Client("old").Pool(t)}).run(t)}
	synctest.Sleep(time.Second)

	pool := server.Client("new").Pool(t, func(c *pgxpool.Config) { c.MaxConns = 4 })
	r.pool = pool
	r.replica = newReplica(t, background.Config{Pool: pool})
	r.Every("without boot", time.Hour, func(ctx context.Context) error {
		return leader.BeginFunc(ctx, pool, func(pgx.Tx) error { r.commits.Add(1); return nil })
	})
	for i := range 7 {
		var calls atomic.Int32
		r.Every(fmt.Sprint("work ", i), period, func(ctx context.Context) error {
			if r.hasLongWork.Load() {
				return leader.BeginFunc(ctx, pool, func(pgx.Tx) error { return sleep(ctx, period/2) })
			}
			if _, inTerm := leader.FenceFrom(ctx); inTerm {
				return nil
			}
			if calls.Add(1) == 1 {
				time.Sleep(time.Second) // The loops' periods begin at different times.
				return errBroken
			}

			r.late.Add(1)
			defer r.late.Add(-1)
			return pool.AcquireFunc(ctx, func(*pgxpool.Conn) error { time.Sleep(5 * time.Minute); return nil })
		}, background.Boot(), background.Probe())
	}
	r.run(t)
	return r
}

// takeOver checks that other work commits at once, and that the late loops recover.
func (r *lateBoots) takeOver(t *testing.T) {
	t.Helper()
	before := r.late.Load()
	_ = r.leader.stop()
	synctest.Sleep(10 * time.Second)
	if commits, late := r.commits.Load(), r.late.Load(); commits != 1 || late < 2 || late != before {
		t.Errorf("%d commits beside %d late passes, want 1 beside the %d of before, at least 2", commits, late, before)
	}

	synctest.Sleep(5 * time.Minute)
	if err := r.Ready(t.Context()); err != nil {
		t.Error(err)
	}
}

// S9: A repeated boot pass that is slow to stop holds up only its own loop, even if it keeps a connection.
func TestLateRepeatedBootPassesHoldUpNoOtherWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startLateBoots(t, time.Hour)
		synctest.Sleep(90 * time.Second)
		r.takeOver(t)
	})
}

// S9: On a standby, such a pass keeps its slot even after the first tick, so that requests still get a connection. A
// later term ends that.
func TestLateRepeatedBootPassesLeaveAStandbyAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startLateBoots(t, 2*time.Minute)
		synctest.Sleep(150 * time.Second)
		if late := r.late.Load(); late < 2 || late > 3 {
			t.Errorf("%d late passes in a pool of 4, want 2 or 3", late)
		}

		r.takeOver(t)
	})
}

// S9: A late pass gives up its slot at the takeover, and not again when it returns. Otherwise, the queue would count
// too few passes from then on, and let work take the service's last connection.
func TestWorkLeavesAConnectionAfterLateBootPasses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startLateBoots(t, time.Hour)
		synctest.Sleep(90 * time.Second)
		r.takeOver(t)

		r.hasLongWork.Store(true)
		synctest.Sleep(time.Hour)
		if taken := r.pool.Stat().AcquiredConns(); taken != 3 {
			t.Errorf("the work holds %d of 4 connections, want 3", taken)
		}
	})
}

// T14: The database is away while the replicas start.
func TestStandbyIsReadyAMinuteAfterAnOutageAtItsStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		server.Stop()
		var replicas []*replica
		for _, name := range []string{"a", "b", "c"} {
			pool := server.Client(name).Pool(t, func(c *pgxpool.Config) { c.MaxConns = 2 })
			r := newReplica(t, background.Config{Pool: pool})
			for i := range 7 {
				r.Every(fmt.Sprint("work ", i), time.Hour, pool.Ping, background.Boot(), background.Probe())
			}
			replicas = append(replicas, r.run(t))
		}

		synctest.Sleep(150 * time.Second)
		server.Start()
		synctest.Sleep(61 * time.Second)
		for _, r := range replicas {
			if err := r.Ready(t.Context()); err != nil {
				t.Error(err)
			}
		}
	})
}

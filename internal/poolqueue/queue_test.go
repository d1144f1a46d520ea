package poolqueue_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/poolqueue"
)

// S9: One connection stays free beside those of the service. Boot passes go first, and the others as they came.
func TestSlotsLeaveAConnectionFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 4)
		release := r.hold()
		r.enter(poolqueue.Work, "a", "b", "c", "gives up", "d")
		r.enter(poolqueue.Boot, "boot")
		r.want("a", "b")
		release()
		r.want("boot")
		r.leaves["gives up"]()
		r.want()
		r.leaves["boot"]()
		r.want("c")
		r.leaves["a"]()
		r.want("d")
	})
}

// S9: The only work needs no second connection.
func TestOneMayAlwaysRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		r.hold()
		r.hold()
		r.enter(poolqueue.Work, "a", "b")
		r.want("a")
		r.leaves["a"]()
		r.want("b")
	})
}

// S9: Beside a long job, requests keep the pool full. However slow they are, other work gets its slots.
func TestRequestsThatKeepThePoolFullStarveNoWork(t *testing.T) {
	for _, takes := range []time.Duration{2 * time.Millisecond, 200 * time.Millisecond, time.Second} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, 4)
			r.hold()
			r.enter(poolqueue.Work, "long")
			r.want("long")
			r.keepFull(5, takes)
			const rounds = 100
			ctx, cancel := context.WithTimeout(r.named("short"), rounds*10*takes)
			defer cancel()
			for i := range rounds {
				slot, err := poolqueue.Enter(ctx, r.pool, poolqueue.Work)
				if err != nil {
					t.Fatalf("requests of %v: only %d slots", takes, i)
				}
				slot.Leave()
			}
		})
	}
}

// S9: Work that waits in vain for a second connection leaves the last one to the service for most of the time.
func TestWaitingWorkGivesTheLastConnectionBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		r.hold()
		r.enter(poolqueue.Work, "long", "waits")
		delayed := 0
		for range 1000 {
			time.Sleep(7 * time.Millisecond)
			if waited := r.request(0); waited > 10*time.Millisecond {
				t.Fatal("a request has waited for", waited)
			} else if waited > 0 {
				delayed++
			}
		}
		if r.want("long"); delayed > 250 {
			t.Errorf("%d of 1000 requests had to wait", delayed)
		}
	})
}

// S9: From its admission until its transaction, work has its connection. The next work cannot take it for a free one.
func TestPlaceKeepsItsConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		r.hold()
		slot, _ := poolqueue.Enter(t.Context(), r.pool, poolqueue.Work)
		r.enter(poolqueue.Work, "next")
		r.want()
		conn, _ := slot.AcquireWithin(t.Context(), time.Second)
		slot.Keep(conn)
		conn.Release(0)
		r.want()
		slot.Leave()
		r.want("next")
		if r.leaves["next"](); r.request(time.Second) > 0 || r.pool.Stat().AcquiredConns() != 1 {
			t.Errorf("%d connections in use", r.pool.Stat().AcquiredConns())
		}
	})
}

// S9: A connection that is still in a transaction goes back to the pool, which closes it.
func TestPlaceKeepsNoUnusableConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 1)
		slot, _ := poolqueue.Enter(t.Context(), r.pool, poolqueue.Work)
		defer slot.Leave()
		conn, _ := slot.AcquireWithin(t.Context(), time.Second)
		slot.Keep(conn)
		_, err := conn.Begin(t.Context())
		conn.Release(0)
		conn, _ = slot.AcquireWithin(t.Context(), time.Second)
		defer conn.Release(0)
		if status := conn.Conn.Conn().PgConn().TxStatus(); err != nil || status != 'I' {
			t.Errorf("status %c, error %v", status, err)
		}
	})
}

// S9: The pool's hooks and logins take longer than a hold. No try interrupts one, or opens more than it needs.
func TestTriesWasteNoConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 10, func(c *pgxpool.Config) {
			c.PrepareConn = func(ctx context.Context, _ *pgx.Conn) (bool, error) {
				sleep(ctx, 30*time.Millisecond)
				return ctx.Err() == nil, ctx.Err()
			}
			c.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false }
		})
		r.enter(poolqueue.Work, "long")
		r.want("long")
		r.request(0) // one is idle now
		r.client.Delay(200 * time.Millisecond)
		r.enter(poolqueue.Work, "second")
		if r.wantWithin(5*time.Second, "second"); r.logins.Load() != 2 {
			t.Errorf("%d logins for two pieces of work", r.logins.Load())
		}
		r.client.Delay(0)
		for range 7 {
			r.hold()
		}
		r.enter(poolqueue.Work, "in vain")
		if r.wantWithin(time.Minute); r.logins.Load() != 10 {
			t.Errorf("%d logins for a pool of 10", r.logins.Load())
		}
	})
}

// S9: If the pool lends nothing, work gets its slot, so that it meets the fault and reports it.
func TestWorkMeetsTheFaultsOfThePool(t *testing.T) {
	for name, fault := range map[string]func(context.Context) error{
		"error":     func(context.Context) error { return errors.New("refused") },
		"no answer": func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() },
		"panic":     func(context.Context) error { panic("no tenant") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, 8, func(c *pgxpool.Config) { c.ConnConfig.Tracer = faultyTracer(fault) })
				r.enter(poolqueue.Boot, "a", "b", "c")
				r.wantWithin(11*time.Second, "a", "b", "c")
			})
		})
	}
}

// S9: The server refuses a further login, and takes longer for that than a hold. Work runs on the idle connection.
func TestSlowRefusalOfALoginStarvesNoWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r *rig
		r = newRig(t, 4, func(c *pgxpool.Config) {
			c.AfterConnect = func(ctx context.Context, _ *pgx.Conn) error {
				if sleep(ctx, 30*time.Millisecond); r.logins.Load() > 2 {
					return errors.New("too many connections for role")
				}
				return nil
			}
		})
		r.enter(poolqueue.Work, "long")
		r.want("long")
		r.request(0)
		r.enter(poolqueue.Work, "short")
		if r.want("short"); r.logins.Load() != 2 {
			t.Errorf("%d logins", r.logins.Load())
		}
	})
}

// faultyTracer makes each request to the pool fail.
type faultyTracer func(context.Context) error

func (f faultyTracer) TraceAcquireStart(ctx context.Context, _ *pgxpool.Pool, _ pgxpool.TraceAcquireStartData,
) context.Context {
	failed, cancel := context.WithCancelCause(ctx)
	cancel(f(ctx))
	return failed
}

func (faultyTracer) TraceAcquireEnd(context.Context, *pgxpool.Pool, pgxpool.TraceAcquireEndData) {}
func (faultyTracer) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData)             {}

func (faultyTracer) TraceQueryStart(ctx context.Context, _ *pgx.Conn, _ pgx.TraceQueryStartData) context.Context {
	return ctx
}

// S9: A boot pass that has not yet taken its connection counts as if it had.
func TestBootPassesLeaveAConnectionFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 4)
		r.hold()
		r.enter(poolqueue.Boot, "a", "b", "c")
		r.enter(poolqueue.Work, "work")
		r.want("a", "b")
		r.leaves["a"]()
		r.want("c")
		r.leaves["b"]()
		r.want("work")
	})
}

// S9: In a pool with room, boot passes open only the connections that they use.
func TestBootPassesOpenNoSpareConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 16)
		for _, name := range strings.Split("abcdefg", "") {
			r.enter(poolqueue.Boot, name)
			r.want(name)
			r.hold()
		}
		if r.logins.Load() != 7 {
			t.Errorf("%d logins for seven boot passes", r.logins.Load())
		}
	})
}

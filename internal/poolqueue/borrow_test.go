package poolqueue_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/poolqueue"
)

// S9: The pool has room for one more connection, so two requests log in one after the other. If the server refuses
// both, the second refusal comes after the hold. Work then gets its slot and reports the fault. Otherwise it waits.
func TestWorkMeetsARefusalThatComesAfterTheHold(t *testing.T) {
	for refusal, want := range map[error][]string{errors.New("too many connections for role"): {"short"}, nil: nil} {
		synctest.Test(t, func(t *testing.T) {
			var r *rig
			r = newRig(t, 3, func(c *pgxpool.Config) {
				c.AfterConnect = func(ctx context.Context, _ *pgx.Conn) error {
					if r.logins.Load() <= 2 {
						return nil
					}
					sleep(ctx, 100*time.Millisecond)
					return refusal
				}
			})
			r.hold()
			r.enter(poolqueue.Work, "long")
			r.want("long")

			r.enter(poolqueue.Work, "short")
			r.want(want...)
		})
	}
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

package leader_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// R23: StepDown ends the term and releases the lock before it returns. The replica does not lead again during the
// cooldown.
func TestStepDownHandsOverAndStartsCooldown(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		b := newReplica(t, server.Client("b").Pool(t), interval).run(t)
		time.Sleep(interval / 2)
		term, cancel, _ := a.Term(t.Context())
		defer cancel()
		begin := time.Now()
		if err := a.StepDown(t.Context(), 10*interval); err != nil {
			t.Error(err)
		}
		if took := time.Since(begin); took != 0 {
			t.Errorf("StepDown took %v, want 0 if the server answers at once", took)
		}
		if !errors.Is(context.Cause(term), leader.ErrLeadershipLost) {
			t.Errorf("cause of the term's context = %v", context.Cause(term))
		}
		a.requireStandby(t)
		requireHolder(t, server, "nobody")
		synctest.Wait() // Run logs after StepDown has returned
		if got := a.logs.With("INFO background leader lock released"); len(got) != 1 {
			t.Errorf("log: %q", a.logs.With(""))
		}
		if led := timeUntil(begin, b.IsLeader); led > interval {
			t.Errorf("next leader after %v, want at most one interval", led)
		}
		b.stop()
		<-b.returned
		led := timeUntil(begin, a.IsLeader)
		if led < 10*interval || led > 11*interval {
			t.Errorf("the replica led again after %v, want at most one interval after the cooldown", led)
		}
	})
}

// R23: StepDown returns after the lock connection has closed.
func TestStepDownWaitsUntilLockConnectionCloses(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		var closed atomic.Bool
		pool := server.Client("a").Pool(t, func(c *pgxpool.Config) {
			c.ConnConfig.DialFunc = onClose(c.ConnConfig.DialFunc, func() {
				time.Sleep(time.Second)
				closed.Store(true)
			})
		})
		a := newReplica(t, pool, interval).run(t)
		time.Sleep(interval - time.Millisecond) // the connection of the first primary check closes too
		a.requireLeader(t)
		closed.Store(false)
		if err := a.StepDown(t.Context(), time.Hour); err != nil {
			t.Error(err)
		}
		if !closed.Load() {
			t.Error("StepDown returned before the lock connection was closed")
		}
	})
}

// R23: On a standby, StepDown starts the cooldown. A later call does not shorten it.
func TestStepDownOnStandbyStartsCooldown(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		b := newReplica(t, server.Client("b").Pool(t), interval).run(t)
		time.Sleep(interval / 2)
		begin := time.Now()
		for _, cooldown := range []time.Duration{5 * interval, interval, 0, -interval} {
			if err := b.StepDown(t.Context(), cooldown); err != nil {
				t.Error(err)
			}
		}
		before := count(server, lockStatement)
		a.stop()
		<-a.returned
		led := timeUntil(begin, b.IsLeader)
		if led < 5*interval || led > 6*interval {
			t.Errorf("led after %v, want between 5 and 6 intervals", led)
		}
		if got := count(server, lockStatement) - before; got != 1 {
			t.Errorf("%d lock statements, want none during the cooldown", got)
		}
	})
}

// R23: A cooldown that starts before Run delays the first check.
func TestStepDownBeforeRunDelaysFirstCheck(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		a := newReplica(t, server.Client("a").Pool(t), interval)
		begin := time.Now()
		if err := a.StepDown(t.Context(), 2*interval+interval/2); err != nil {
			t.Error(err)
		}
		a.run(t)
		if led := timeUntil(begin, a.IsLeader); led < 3*interval || led > 3*interval+time.Millisecond {
			t.Errorf("led after %v, want the first check after the cooldown", led)
		}
	})
}

// R23: Concurrent calls of StepDown share one unlock. One of them comes from the work of the term.
func TestConcurrentStepDownsShareOneUnlock(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		time.Sleep(interval / 2)
		var callers sync.WaitGroup
		for range 10 {
			callers.Go(func() {
				if err := a.StepDown(t.Context(), interval); err != nil {
					t.Error(err)
				}
			})
		}
		ran, err := a.Do(t.Context(), func(ctx context.Context) error {
			if err := a.StepDown(context.WithoutCancel(ctx), interval); err != nil {
				t.Error(err)
			}
			return ctx.Err()
		})
		callers.Wait()
		if ran || err != nil {
			t.Errorf("Do = %v, %v; want false, nil", ran, err)
		}
		if got := count(server, "SELECT pg_advisory_unlock"); got != 1 {
			t.Errorf("%d unlocks, want 1", got)
		}
	})
}

// R23: StepDown waits for a statement in progress. If that takes the lock, the elector releases it, and no term begins.
func TestStepDownWaitsForStatement(t *testing.T) {
	for name, offset := range map[string]time.Duration{"lock statement": 0, "check": interval} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				host := server.Client("a")
				pool := host.Pool(t)
				if err := pool.Ping(t.Context()); err != nil {
					t.Fatal(err)
				}
				if offset == 0 {
					host.Delay(time.Second)
				}
				a := newReplica(t, pool, interval).run(t)
				time.Sleep(offset - time.Millisecond)
				host.Delay(time.Second)
				time.Sleep(2 * time.Millisecond)
				if err := a.StepDown(t.Context(), interval); err != nil {
					t.Error(err)
				}
				a.requireStandby(t)
				requireHolder(t, server, "nobody")
				if got, want := len(a.logs.With("acquired")), int(offset/interval); got != want {
					t.Errorf("%d terms began, want %d", got, want)
				}
				if got := count(server, "SELECT pg_advisory_unlock"); got != 1 {
					t.Errorf("%d unlocks, want 1", got)
				}
			})
		})
	}
}

// R23: If the server does not answer, StepDown ends the term and returns an error.
func TestStepDownReturnsErrorWithoutAnswer(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		host := server.Client("a")
		a := newReplica(t, host.Pool(t), interval).run(t)
		time.Sleep(interval / 2)
		host.Cut()
		begin := time.Now()
		short, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := a.StepDown(short, interval); !errors.Is(err, context.DeadlineExceeded) ||
			time.Since(begin) != time.Second {
			t.Errorf("StepDown = %v after %v, want the end of its context", err, time.Since(begin))
		}
		a.requireStandby(t)
		err := a.StepDown(t.Context(), interval)
		if took := time.Since(begin); err == nil ||
			!strings.Contains(err.Error(), "leader: step down: unlock: no answer within 2s") || took > 3*time.Second {
			t.Errorf("StepDown = %v, %v after the first", err, took)
		}
		time.Sleep(4 * interval)
		requireHolder(t, server, "nobody")
	})
}

// R11, R23: StepDown returns an error if Run ends before the unlock. This also holds if the Logger or a hook panics.
func TestStepDownReturnsErrorIfRunEnds(t *testing.T) {
	for name, panicsOn := range map[string]string{
		"clean":             "nothing",
		"panic of a Logger": "unlock failed",
		"panic of a hook":   "unlock",
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				host := server.Client("a")
				var armed atomic.Bool
				pool := host.Pool(t, func(c *pgxpool.Config) {
					c.ConnConfig.AfterNetConnect = func(_ context.Context, _ *pgconn.Config, conn net.Conn) (net.Conn, error) {
						return panickingConn{conn, &armed}, nil
					}
				})
				a := newReplica(t, pool, interval, func(c *leader.Config) {
					c.Logger = slog.New(hookLogger{Lines: &logtest.Lines{}, on: panicsOn, do: func() { panic("boom") }})
				})
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				ended := make(chan any)
				go func() {
					defer func() { ended <- recover() }()
					_ = a.Run(ctx)
				}()
				time.Sleep(interval / 2)
				host.Cut()
				armed.Store(panicsOn == "unlock")
				answered := make(chan error)
				go func() { answered <- a.StepDown(t.Context(), 0) }()
				synctest.Wait()
				stop()
				if err := <-answered; err == nil {
					t.Error("StepDown = nil, but the server did not answer the unlock")
				}
				if value := <-ended; (value == nil) != (panicsOn == "nothing") {
					t.Errorf("Run panicked with %v", value)
				}
				a.requireStandby(t)
				host.Heal()
				synctest.Wait()
				requireHolder(t, server, "nobody")
			})
		})
	}
}

// R11: A panic during the unlock comes after the end of the term. So the log does not say that the lock was abandoned.
func TestPanicAfterTermLogsNoAbandonedLock(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		var panicked atomic.Bool
		pool := server.Client("a").Pool(t, func(c *pgxpool.Config) {
			c.ConnConfig.DialFunc = onWrite(c.ConnConfig.DialFunc, func(statement string) {
				// Panic only once: when pgx closes the connection, it sends the failed write again.
				if strings.Contains(statement, "SELECT pg_advisory_unlock") && !panicked.Swap(true) {
					panic("boom")
				}
			})
		})
		a := newReplica(t, pool, interval)
		ended := make(chan any, 1)
		go func() {
			defer func() { ended <- recover() }()
			_ = a.Run(t.Context())
		}()
		synctest.Wait()
		a.requireLeader(t)
		if err := a.StepDown(t.Context(), 0); err == nil || !strings.Contains(err.Error(), "a panic ended Run first") {
			t.Errorf("StepDown = %v, want an error about the panic", err)
		}
		if value := <-ended; value != "boom" {
			t.Errorf("Run panicked with %v, want boom", value)
		}
		if got := a.logs.With("abandoned"); len(got) != 0 {
			t.Errorf("log: %q", got)
		}
	})
}

// panickingConn panics when it writes an unlock, if armed is true.
type panickingConn struct {
	net.Conn
	armed *atomic.Bool
}

func (c panickingConn) Write(b []byte) (int, error) {
	if c.armed.Load() && strings.Contains(string(b), "pg_advisory_unlock") {
		panic("boom")
	}
	return c.Conn.Write(b)
}

// R23: StepDown unlocks even if it is called at the same moment as a check. The log shows no lost lock.
func TestStepDownAtTimeOfCheckUnlocks(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetRecording(false)
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		for range 500 { // the order of two goroutines differs each time
			time.Sleep(2 * interval)
			if err := a.StepDown(t.Context(), 0); err != nil {
				t.Error(err)
			}
		}
		if got := a.logs.With("lock lost"); len(got) != 0 {
			t.Errorf("%d of 500 logged a lost lock: %s", len(got), got[0])
		}
	})
}

// R23: StepDown returns an error if a check, or the end of Run, gets no answer at the same time.
func TestStepDownReturnsErrorDuringUnansweredStatement(t *testing.T) {
	for name, during := range map[string]func(*replica){
		"check":      func(*replica) { time.Sleep(interval) },
		"end of Run": func(r *replica) { r.stop(); time.Sleep(time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				host := server.Client("a")
				a := newReplica(t, host.Pool(t), interval).run(t)
				time.Sleep(interval / 2)
				host.Cut()
				during(a)
				if err := a.StepDown(t.Context(), 0); err == nil {
					t.Errorf("StepDown = nil while %s holds the lock; log %q", holder(server), a.logs.With(""))
				}
			})
		})
	}
}

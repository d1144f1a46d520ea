package leader_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"runtime"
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

// R10: A clean stop releases the lock and logs this. Another replica leads within one interval.
func TestCleanStopHandsOverWithinOneInterval(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		b := newReplica(t, server.Client("b").Pool(t), interval).run(t)
		time.Sleep(interval + interval/2)
		begin := time.Now()
		a.stop()
		if err := <-a.returned; err != nil {
			t.Errorf("Run = %v, want nil", err)
		}
		if took := time.Since(begin); took != 0 {
			t.Errorf("Run returned %v after its context had ended, want at once", took)
		}
		a.requireStandby(t)
		requireHolder(t, server, "nobody")
		if got := len(a.logs.With("INFO background leader lock released")); got != 1 {
			t.Errorf("%d log lines about the released lock, want 1", got)
		}
		if led := timeUntil(begin, b.IsLeader); led > interval {
			t.Errorf("next leader after %v, want at most one interval", led)
		}
	})
}

// R10: The term ends before the unlock is sent.
func TestTermEndsBeforeUnlock(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		var a *replica
		var term context.Context
		unlocks := 0
		watch := func(statement string) {
			if !strings.Contains(statement, "SELECT pg_advisory_unlock") {
				return
			}
			unlocks++
			if !errors.Is(context.Cause(term), leader.ErrLeadershipLost) || a.IsLeader() || a.gauge(t) != 0 {
				t.Errorf("at the unlock: cause %v, IsLeader %v, gauge %v", context.Cause(term), a.IsLeader(), a.gauge(t))
			}
		}
		pool := server.Client("a").Pool(t, func(c *pgxpool.Config) {
			c.ConnConfig.DialFunc = onWrite(c.ConnConfig.DialFunc, watch)
		})
		a = newReplica(t, pool, interval).run(t)
		synctest.Wait()
		ctx, cancel, _ := a.Term(context.Background())
		defer cancel()
		term = ctx
		a.stop()
		<-a.returned
		if unlocks != 1 {
			t.Errorf("%d unlocks were sent, want 1", unlocks)
		}
	})
}

// R6, R10: If Run's context ends during a check, Run waits for the answer and then unlocks.
func TestStopDuringCheckUnlocks(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		host := server.Client("a")
		a := newReplica(t, host.Pool(t), interval).run(t)
		synctest.Wait()
		ctx, cancel, _ := a.Term(context.Background())
		defer cancel()
		host.Delay(time.Second)
		time.Sleep(interval + interval/10) // SELECT 1 has been sent
		a.stop()
		synctest.Wait()
		if ctx.Err() == nil || a.IsLeader() {
			t.Error("the term continues during the check")
		}
		begin := time.Now()
		<-a.returned
		if took := time.Since(begin); took > 2*time.Second {
			t.Errorf("Run returned %v after its context had ended", took)
		}
		requireHolder(t, server, "nobody")
		if got := count(server, "SELECT pg_advisory_unlock"); got != 1 {
			t.Errorf("%d unlocks, want 1", got)
		}
		if got := server.CancelRequests(); got != 0 {
			t.Errorf("%d cancel requests, want none", got)
		}
	})
}

// R10: Run returns about two seconds after its context ends, even if the server does not answer.
func TestRunReturnsIfServerDoesNotAnswer(t *testing.T) {
	for name, cutAfter := range map[string]time.Duration{
		"before the unlock":  interval / 2,
		"during a check":     interval - time.Millisecond,
		"long before a stop": interval / 4,
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				host := server.Client("a")
				a := newReplica(t, host.Pool(t), interval).run(t)
				time.Sleep(cutAfter)
				host.Cut()
				time.Sleep(interval / 2)
				begin := time.Now()
				a.stop()
				err := <-a.returned
				if took := time.Since(begin); took < 2*time.Second || took > 3*time.Second || err != nil {
					t.Errorf("Run = %v, %v after its context had ended; want nil after 2 to 3 s", err, took)
				}
				a.requireStandby(t)
				if failed, lost := a.logs.With("WARN background leader unlock failed"),
					a.logs.With("lock lost"); len(failed) != 1 || len(lost) != 0 {
					t.Errorf("log: %q; want a failed unlock", a.logs.With(""))
				}
				time.Sleep(4 * interval)
				requireHolder(t, server, "nobody")
			})
		})
	}
}

// R10: A standby that stops logs nothing and sends no unlock.
func TestStoppedStandbyLogsNothing(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		b := newReplica(t, server.Client("b").Pool(t), interval).run(t)
		synctest.Wait()
		b.stop()
		if err := <-b.returned; err != nil {
			t.Errorf("Run = %v, want nil", err)
		}
		if lines := b.logs.With(""); len(lines) != 0 {
			t.Errorf("the standby logged %q", lines)
		}
		if got := count(server, "SELECT pg_advisory_unlock"); got != 0 {
			t.Errorf("%d unlocks were sent, want none", got)
		}
	})
}

// R10: If Run's context ends during the lock statement, the lock is released, and no term begins.
func TestStopDuringLockStatementReleasesLock(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		host := server.Client("a")
		pool := host.Pool(t)
		if err := pool.Ping(t.Context()); err != nil {
			t.Fatal(err)
		}
		host.Delay(time.Second)
		a := newReplica(t, pool, interval).run(t)
		synctest.Sleep(time.Second) // the first answer says that there is no pooler
		requireHolder(t, server, "a")
		a.stop()
		<-a.returned
		requireHolder(t, server, "nobody")
		if lines := a.logs.With("acquired"); len(lines) != 0 {
			t.Errorf("a term began after Run's context had ended: %q", lines)
		}
	})
}

// R10: If Run's context ends while the pool connects, Run returns at once.
func TestStopWhileConnectingReturnsAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		host := server.Client("a")
		host.Cut()
		a := newReplica(t, host.Pool(t), interval).run(t)
		synctest.Wait()
		begin := time.Now()
		a.stop()
		<-a.returned
		if took := time.Since(begin); took != 0 {
			t.Errorf("Run returned %v after its context had ended, want at once", took)
		}
		if lines := a.logs.With(""); len(lines) != 0 {
			t.Errorf("the attempt was logged: %q", lines)
		}
	})
}

// hookLogger is a log handler that calls do for each line that contains the text on.
type hookLogger struct {
	*logtest.Lines
	on string
	do func()
}

func (p hookLogger) Handle(ctx context.Context, r slog.Record) error {
	err := p.Lines.Handle(ctx, r)
	if strings.Contains(r.Message, p.on) {
		p.do()
	}
	return err
}

// R11, R12, R16: If a panic or runtime.Goexit ends Run, the term ends and the session closes. Run can be called again.
func TestPanicReleasesLock(t *testing.T) {
	for name, unwind := range map[string]func(){
		"panic":          func() { panic("boom") },
		"runtime.Goexit": runtime.Goexit,
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				armed := true
				r := newReplica(t, server.Client("a").Pool(t), interval)
				var term context.Context
				handler := hookLogger{Lines: r.logs, on: "acquired", do: func() {
					if armed {
						ctx, cancel, _ := r.Term(context.Background())
						t.Cleanup(cancel)
						term = ctx
						unwind()
					}
				}}
				elector, err := leader.New(leader.Config{
					Pool: r.pool, CheckInterval: interval, Logger: slog.New(handler),
					Registerer: r.registry,
				})
				if err != nil {
					t.Fatal(err)
				}
				r.Elector = elector
				unwound := make(chan any)
				go func() {
					defer func() { unwound <- recover() }()
					_ = r.Run(t.Context())
				}()
				if value := <-unwound; name == "panic" && value != "boom" {
					t.Errorf("Run panicked with %v, want boom", value)
				}
				r.requireStandby(t)
				synctest.Wait()
				requireHolder(t, server, "nobody")
				if !errors.Is(context.Cause(term), leader.ErrLeadershipLost) {
					t.Errorf("cause of the term's context = %v, want ErrLeadershipLost", context.Cause(term))
				}
				if got := r.logs.With("WARN background leader lock abandoned after a panic"); len(got) != 1 {
					t.Errorf("log: %q", r.logs.With(""))
				}
				if got := count(server, "SELECT pg_advisory_unlock"); got != 0 {
					t.Errorf("%d unlocks were sent on a connection that may be in the middle of a statement", got)
				}
				armed = false
				r.run(t)
				synctest.Wait()
				r.requireLeader(t)
			})
		})
	}
}

// R11: A panic on a standby does not log an abandoned lock.
func TestPanicOnStandbyLogsNoAbandonedLock(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.Stop()
		r := newReplica(t, server.Client("a").Pool(t), interval)
		handler := hookLogger{Lines: r.logs, on: "acquire lock connection", do: func() { panic("boom") }}
		elector, err := leader.New(leader.Config{Pool: r.pool, Logger: slog.New(handler)})
		if err != nil {
			t.Fatal(err)
		}
		func() {
			defer func() {
				if value := recover(); value != "boom" {
					t.Errorf("Run panicked with %v, want boom", value)
				}
			}()
			_ = elector.Run(t.Context())
		}()
		if lines := r.logs.With("abandoned"); len(lines) != 0 {
			t.Errorf("log: %q", lines)
		}
	})
}

// R10: Run unlocks even if its context ends at the same moment as a check. The log shows no lost lock.
func TestStopAtTimeOfCheckUnlocks(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetRecording(false)
		a := newReplica(t, server.Client("a").Pool(t), interval)
		for range 500 { // the order of two goroutines differs each time
			ctx, cancel := context.WithTimeout(t.Context(), interval)
			if err := a.Run(ctx); err != nil {
				t.Error(err)
			}
			cancel()
		}
		if got := a.logs.With("lock lost"); len(got) != 0 {
			t.Errorf("%d of 500 logged a lost lock: %s", len(got), got[0])
		}
	})
}

// R12: A second Run returns an error. After the first one has returned, Run can be called again.
func TestSecondRunReturnsError(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		r := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		if err := r.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "already running") {
			t.Errorf("a second Run = %v, want an error", err)
		}
		r.requireLeader(t)
		r.stop()
		<-r.returned
		r.run(t)
		synctest.Wait()
		r.requireLeader(t)
	})
}

// R12: After Run has returned, none of its goroutines can end a term of the next Run.
func TestRunWaitsForItsGoroutines(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		r := newReplica(t, server.Client("a").Pool(t), interval)
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(interval/2, cancel)
		if err := r.Run(&lateContext{Context: ctx}); err != nil {
			t.Fatal(err)
		}
		r.run(t)
		for range 20 {
			time.Sleep(interval / 10)
			r.requireLeader(t)
		}
	})
}

// lateContext delays its first AfterFunc by a second. Run uses that one to end the term.
type lateContext struct {
	context.Context
	asked bool
}

func (c *lateContext) AfterFunc(f func()) (stop func() bool) {
	if !c.asked {
		c.asked = true
		return context.AfterFunc(c.Context, func() {
			time.Sleep(time.Second)
			f()
		})
	}
	return context.AfterFunc(c.Context, f)
}

// R10: If the server did not release the lock, the log shows a failed unlock.
func TestFailedUnlockIsLogged(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		r := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		server.Script("SELECT pg_advisory_unlock(1886156915, 1)", "f")
		r.stop()
		<-r.returned
		if got := r.logs.With("WARN background leader unlock failed"); len(got) != 1 ||
			!strings.Contains(got[0], "no longer held") {
			t.Errorf("log: %q", r.logs.With(""))
		}
	})
}

// R10: Run takes no connection if its context has already ended.
func TestRunWithEndedContextDoesNothing(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		r := newReplica(t, server.Client("a").Pool(t), interval)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := r.Run(ctx); err != nil {
			t.Error(err)
		}
		if got := r.pool.Stat().AcquireCount() + r.pool.Stat().CanceledAcquireCount(); got != 0 {
			t.Errorf("%d connections taken, want none", got)
		}
	})
}

// R10: Run closes the socket before it returns, even if the network is cut.
func TestRunClosesSocketBeforeReturning(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		host := server.Client("a")
		var closes atomic.Int32
		a := newReplica(t, host.Pool(t, func(c *pgxpool.Config) {
			c.ConnConfig.DialFunc = onClose(c.ConnConfig.DialFunc, func() { closes.Add(1) })
		}), interval).run(t)
		synctest.Wait()
		host.Cut()
		a.stop()
		<-a.returned
		if closes.Load() == 0 {
			t.Error("the lock connection is still open")
		}
	})
}

// onWrite wraps a dialer. Its connections call hook before each write.
func onWrite(dial pgconn.DialFunc, hook func(string)) pgconn.DialFunc {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		return &writeHookConn{Conn: conn, hook: hook}, err
	}
}

type writeHookConn struct {
	net.Conn
	mu   sync.Mutex
	hook func(string)
}

func (c *writeHookConn) Write(p []byte) (int, error) {
	func() {
		c.mu.Lock()
		defer c.mu.Unlock() // hook may panic
		c.hook(string(p))
	}()
	return c.Conn.Write(p)
}

// closeHookConn calls hook before it closes.
type closeHookConn struct {
	net.Conn
	hook func()
}

func (c closeHookConn) Close() error {
	c.hook()
	return c.Conn.Close()
}

// onClose wraps a dialer. Its connections call hook before they close.
func onClose(dial pgconn.DialFunc, hook func()) pgconn.DialFunc {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return closeHookConn{conn, hook}, nil
	}
}

package leader_test

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

func wakeOnRelease(c *leader.Config) { c.WakeOnRelease = true }

// runWithWakeOnRelease runs n replicas with WakeOnRelease. The first one leads.
func runWithWakeOnRelease(t *testing.T, server *leadertest.Server, n int) []*replica {
	t.Helper()
	replicas := make([]*replica, n)
	for i := range replicas {
		pool := server.Client(fmt.Sprint("replica", i)).Pool(t,
			func(c *pgxpool.Config) { c.HealthCheckPeriod = 24 * time.Hour })
		replicas[i] = newReplica(t, pool, interval, wakeOnRelease).run(t)
		synctest.Wait()
	}
	replicas[0].requireLeader(t)
	return replicas
}

// leaders returns the replicas that lead.
func leaders(replicas []*replica) []*replica {
	var found []*replica
	for _, r := range replicas {
		if r.IsLeader() {
			found = append(found, r)
		}
	}
	return found
}

// countPings returns how often the client has sent SELECT 1, as a leader or on the session on which it listens.
func countPings(server *leadertest.Server, client string) (n int) {
	for _, statement := range server.Statements() {
		if statement.Client == client && statement.SQL == "SELECT 1" {
			n++
		}
	}
	return n
}

// R24: After a clean stop or a step-down, one standby leads at once.
func TestReleaseWakesStandby(t *testing.T) {
	for name, release := range map[string]func(*testing.T, *replica){
		"stop": func(_ *testing.T, r *replica) {
			r.stop()
			<-r.returned
		},
		"step-down": func(t *testing.T, r *replica) {
			if err := r.StepDown(t.Context(), time.Hour); err != nil {
				t.Error(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				replicas := runWithWakeOnRelease(t, server, 5)
				for range 4 {
					time.Sleep(interval / 10) // a release wakes a standby at most once in this time
					release(t, leaders(replicas)[0])
					synctest.Wait()
					if got := leaders(replicas); len(got) != 1 {
						t.Fatalf("%d replicas lead after the release, want 1", len(got))
					}
				}
			})
		})
	}
}

// R24: A standby listens on its own connection and still checks once per interval. If the lock is released without a
// notification, it leads at its next check.
func TestStandbyChecksEveryIntervalWhileListening(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		replicas := runWithWakeOnRelease(t, server, 2)
		before := count(server, lockStatement)
		time.Sleep(20*interval + interval/2)
		if got := count(server, lockStatement) - before; got != 20 {
			t.Errorf("%d lock statements in 20 intervals, want 20", got)
		}
		if got := countPings(server, "replica1"); got != 21 {
			t.Errorf("%d checks of the listening session in 20 intervals and at the start, want 21", got)
		}
		if got := replicas[1].pool.Stat(); got.NewConnsCount() != 2 || got.AcquiredConns() != 0 {
			t.Errorf("the standby opened %d connections and uses %d, want 2 and none", got.NewConnsCount(),
				got.AcquiredConns())
		}
		terminateHolder(t, server)
		synctest.Wait()
		if got := leaders(replicas); len(got) != 0 {
			t.Errorf("%d replicas lead before the next check, want none", len(got))
		}
		synctest.Sleep(interval)
		if got := leaders(replicas); len(got) != 1 {
			t.Errorf("%d replicas lead an interval later, want 1", len(got))
		}
	})
}

// R24: If the listening session ends or its network is cut, the standby listens again after its next checks.
func TestStandbyListensAgainAfterFault(t *testing.T) {
	for name, disturb := range map[string]func(*leadertest.Server, *leadertest.Client){
		"server restart": func(s *leadertest.Server, _ *leadertest.Client) {
			s.Stop()
			s.Start()
		},
		"cut network": func(_ *leadertest.Server, c *leadertest.Client) {
			c.Cut()
			time.Sleep(5 * interval)
			c.Heal()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				first := newReplica(t, server.Client("first").Pool(t), interval, wakeOnRelease).run(t)
				synctest.Wait()
				host := server.Client("second")
				second := newReplica(t, host.Pool(t), interval, wakeOnRelease).run(t)
				time.Sleep(interval / 2)
				disturb(server, host)
				time.Sleep(3 * interval)
				leads, waits := first, second
				if second.IsLeader() {
					leads, waits = second, first
				}
				leads.requireLeader(t)
				waits.requireStandby(t)
				if err := leads.StepDown(t.Context(), time.Hour); err != nil {
					t.Error(err)
				}
				synctest.Wait()
				waits.requireLeader(t)
			})
		})
	}
}

// R24: If the lock is released just before a standby starts to listen, the standby still leads at once.
func TestStandbyNoticesReleaseBeforeListen(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		first := runWithWakeOnRelease(t, server, 1)[0]
		pool := server.Client("second").Pool(t, func(c *pgxpool.Config) {
			c.ConnConfig.DialFunc = onWrite(c.ConnConfig.DialFunc, func(statement string) {
				if strings.Contains(statement, "LISTEN") {
					if err := first.StepDown(t.Context(), time.Hour); err != nil {
						t.Error(err)
					}
				}
			})
		})
		second := newReplica(t, pool, interval, wakeOnRelease).run(t)
		synctest.Wait()
		second.requireLeader(t)
	})
}

// R24: A notification without a release causes one extra attempt of a standby. The leader ignores it.
func TestNotificationWithoutReleaseCausesOneAttempt(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		replicas := runWithWakeOnRelease(t, server, 2)
		time.Sleep(interval / 2)
		before := len(server.Statements())
		server.Notify("background_leader_1886156915_1_2")
		synctest.Wait()
		got := server.Statements()[before:] // between the pings of the pool and of the listening session
		if len(got) != 3 || got[1].Client != "replica1" || !strings.Contains(got[1].SQL, "pg_try_advisory_lock") {
			t.Errorf("statements after the notification: %v, want one attempt of the standby", got)
		}
		replicas[0].requireLeader(t)
		replicas[1].requireStandby(t)
		before = countPings(server, "replica0")
		polls := count(server, lockStatement)
		time.Sleep(interval)
		if got := countPings(server, "replica0") - before; got != 1 {
			t.Errorf("the leader made %d checks in the interval, want 1", got)
		}
		if got := count(server, lockStatement) - polls; got != 1 {
			t.Errorf("the standby made %d checks in the interval after its early one, want 1", got)
		}
	})
}

// R24: A flood of notifications causes at most one extra attempt in a tenth of an interval. A standby still notices a
// release.
func TestFloodOfNotificationsIsLimited(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		replicas := runWithWakeOnRelease(t, server, 2)
		before := count(server, lockStatement)
		for range 1000 {
			time.Sleep(interval / 100)
			server.Notify("background_leader_1886156915_1_2")
		}
		if got := count(server, lockStatement) - before; got < 10 || got > 10+100 {
			t.Errorf("%d attempts in 10 intervals, want one for each interval and at most 100 more", got)
		}
		replicas[0].stop()
		<-replicas[0].returned
		synctest.Sleep(interval / 10)
		replicas[1].requireLeader(t)
	})
}

// R24: A leader does not listen.
func TestLeaderDoesNotListen(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		replicas := runWithWakeOnRelease(t, server, 2)
		replicas[0].stop()
		<-replicas[0].returned
		synctest.Wait()
		replicas[1].requireLeader(t)
		if got := server.Notify("background_leader_1886156915_1_2"); got != 0 {
			t.Errorf("%d sessions listen, want none", got)
		}
	})
}

// R24, R25: Behind a pooler in transaction mode, a standby does not listen, because other clients share its backend.
func TestStandbyListensOnlyBehindSessionPooler(t *testing.T) {
	for name, test := range map[string]struct {
		pooler  leadertest.Pooler
		listens bool
	}{
		"session":     {leadertest.SessionPooler, true},
		"transaction": {leadertest.TransactionPooler, false},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				first := newReplica(t, server.Client("first").Pool(t), interval, wakeOnRelease).run(t)
				synctest.Wait()
				first.requireLeader(t)
				server.SetPooler(test.pooler)
				newReplica(t, server.Client("second").Pool(t), interval, wakeOnRelease).run(t)
				time.Sleep(2*interval + interval/2)
				if got := count(server, " LISTEN") > 0; got != test.listens {
					t.Errorf("the standby listens: %v, want %v", got, test.listens)
				}
			})
		})
	}
}

// R24: If the listening session no longer receives anything, the standby replaces it at its next check.
func TestStandbyReplacesSilentListener(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		first := runWithWakeOnRelease(t, server, 1)[0]
		var cut atomic.Bool
		second := newReplica(t, server.Client("second").Pool(t, func(c *pgxpool.Config) {
			dial := c.ConnConfig.DialFunc
			c.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := dial(ctx, network, address)
				if err != nil || cut.Load() { // only the first connections lose the network
					return conn, err
				}
				silence, _ := net.Pipe()
				return &silentConn{Conn: conn, silence: silence, cut: &cut}, nil
			}
		}), interval, wakeOnRelease).run(t)
		time.Sleep(interval / 2)
		cut.Store(true)
		time.Sleep(3 * interval)
		first.stop()
		<-first.returned
		synctest.Wait()
		second.requireLeader(t)
	})
}

// silentConn receives nothing after a LISTEN, once cut is true.
type silentConn struct {
	net.Conn
	silence net.Conn // never receives anything
	listens atomic.Bool
	cut     *atomic.Bool
}

func (c *silentConn) Write(p []byte) (int, error) {
	if strings.Contains(string(p), "LISTEN") {
		c.listens.Store(true)
	}
	return c.Conn.Write(p)
}

func (c *silentConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.listens.Load() && c.cut.Load() {
		return c.silence.Read(p)
	}
	return n, err
}

func (c *silentConn) SetReadDeadline(deadline time.Time) error {
	_ = c.silence.SetReadDeadline(deadline)
	return c.Conn.SetReadDeadline(deadline)
}

func (c *silentConn) SetDeadline(deadline time.Time) error {
	_ = c.silence.SetDeadline(deadline)
	return c.Conn.SetDeadline(deadline)
}

func (c *silentConn) Close() error {
	_ = c.silence.Close()
	return c.Conn.Close()
}

// R24: A standby can listen even if a slow write made pgx read in the background.
func TestStandbyListensAfterSlowWrite(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		first := runWithWakeOnRelease(t, server, 1)[0]
		var slowed atomic.Bool
		second := newReplica(t, server.Client("second").Pool(t, func(c *pgxpool.Config) {
			c.ConnConfig.DialFunc = onWrite(c.ConnConfig.DialFunc, func(statement string) {
				if strings.Contains(statement, "pg_try_advisory_lock") && slowed.CompareAndSwap(false, true) {
					time.Sleep(20 * time.Millisecond)
				}
			})
		}), interval, wakeOnRelease).run(t)
		time.Sleep(100 * time.Millisecond)
		first.stop()
		<-first.returned
		synctest.Wait()
		second.requireLeader(t)
	})
}

// R24: Without WakeOnRelease, no replica listens or notifies.
func TestNobodyListensWithoutWakeOnRelease(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		newReplica(t, server.Client("b").Pool(t), interval).run(t)
		time.Sleep(2*interval + interval/2)
		a.stop()
		<-a.returned
		if got := count(server, " LISTEN") + count(server, "pg_notify"); got != 0 {
			t.Errorf("%d statements listen or notify, want none", got)
		}
	})
}

// R11, R24: If LISTEN panics, no connection stays taken from the pool.
func TestPanicDuringListenReleasesConnection(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		newReplica(t, server.Client("first").Pool(t), interval).run(t)
		synctest.Wait()
		pool := server.Client("a").Pool(t, func(c *pgxpool.Config) {
			c.ConnConfig.DialFunc = onWrite(c.ConnConfig.DialFunc, func(statement string) {
				if strings.Contains(statement, "LISTEN") {
					panic("boom")
				}
			})
		})
		a := newReplica(t, pool, interval, wakeOnRelease)
		func() {
			defer func() {
				if value := recover(); value != "boom" {
					t.Errorf("Run panicked with %v, want boom", value)
				}
			}()
			_ = a.Run(t.Context())
		}()
		synctest.Wait()
		if got := pool.Stat().AcquiredConns(); got != 0 || server.Sessions() != 1 {
			t.Errorf("%d connections in use, %d sessions; want 0 and 1", got, server.Sessions())
		}
	})
}

// R10, R24: A standby stops in time even if its socket accepts no more data. This holds for both context watchers.
func TestStandbyStopsIfSocketIsFull(t *testing.T) {
	for name, configure := range contextWatchers() {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				newReplica(t, server.Client("first").Pool(t), interval).run(t)
				synctest.Wait()
				var full atomic.Bool
				pool := server.Client("b").Pool(t, configure, func(c *pgxpool.Config) {
					dial := c.ConnConfig.DialFunc
					c.ConnConfig.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
						conn, err := dial(ctx, network, addr)
						return newBlockedConn(conn, &full), err
					}
				})
				b := newReplica(t, pool, interval, wakeOnRelease).run(t)
				time.Sleep(interval / 2)
				full.Store(true)
				begin := time.Now()
				b.stop()
				<-b.returned
				if took := time.Since(begin); took > 3*time.Second {
					t.Errorf("Run returned after %v", took)
				}
			})
		})
	}
}

// blockedConn accepts no more data once full is true.
type blockedConn struct {
	net.Conn
	full   *atomic.Bool
	buffer net.Conn // blocks writes, because nobody reads its other end
}

func newBlockedConn(conn net.Conn, full *atomic.Bool) net.Conn {
	buffer, _ := net.Pipe()
	return &blockedConn{Conn: conn, full: full, buffer: buffer}
}

func (c *blockedConn) SetDeadline(deadline time.Time) error {
	_ = c.buffer.SetDeadline(deadline)
	return c.Conn.SetDeadline(deadline)
}

func (c *blockedConn) Write(p []byte) (int, error) {
	if c.full.Load() {
		return c.buffer.Write(p)
	}
	return c.Conn.Write(p)
}

func (c *blockedConn) Close() error {
	_ = c.buffer.Close()
	return c.Conn.Close()
}

// deafConn sends LISTEN in a way that the server does not support.
type deafConn struct{ net.Conn }

func (c deafConn) Write(p []byte) (int, error) {
	return c.Conn.Write(bytes.ReplaceAll(p, []byte("LISTEN"), []byte("LISTEM")))
}

// R24: If the server does not support LISTEN, a standby logs that once and takes over at its next check.
func TestStandbyDoesWithoutListen(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		b := newReplica(t, server.Client("b").Pool(t, func(c *pgxpool.Config) {
			dial := c.ConnConfig.DialFunc
			c.ConnConfig.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
				conn, err := dial(ctx, network, addr)
				return deafConn{conn}, err
			}
		}), interval, wakeOnRelease).run(t)
		time.Sleep(5*interval + interval/2)
		if got := b.logs.With("WARN"); len(got) != 1 || !strings.Contains(got[0], "does not support LISTEN") {
			t.Errorf("warnings: %q", got)
		}
		a.stop()
		time.Sleep(interval)
		b.requireLeader(t)
		b.stop()
		<-b.returned
		if got := b.logs.With("INFO background leader lock released"); len(got) != 1 {
			t.Errorf("log: %q", b.logs.With(""))
		}
	})
}

// R24: On a slow network, a standby keeps the connection on which it listens.
func TestStandbyKeepsListenerOnSlowNetwork(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		first := newReplica(t, server.Client("first").Pool(t), interval, wakeOnRelease).run(t)
		synctest.Wait()
		host := server.Client("second")
		host.Delay(interval / 9)
		second := newReplica(t, host.Pool(t), interval, wakeOnRelease).run(t)
		time.Sleep(10*interval + interval/4)
		if got := second.pool.Stat().NewConnsCount(); got != 2 {
			t.Errorf("%d connections in 10 intervals, want 2; log %q", got, second.logs.With(""))
		}
		begin := time.Now()
		first.stop()
		if led := timeUntil(begin, second.IsLeader); led > interval {
			t.Errorf("led after %v", led)
		}
	})
}

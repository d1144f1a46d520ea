package leader_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// R1, R4: Run checks at once, and then once every CheckInterval.
func TestRunChecksAtOnceAndEveryInterval(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		begin := time.Now()
		r := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		r.requireLeader(t)
		requireHolder(t, server, "a")
		time.Sleep(3*interval + interval/2)
		var pings []time.Duration
		for _, statement := range server.Statements() {
			if statement.SQL == "SELECT 1" {
				pings = append(pings, statement.At.Sub(begin))
			}
		}
		if got, want := fmt.Sprint(pings), fmt.Sprint([]time.Duration{interval, 2 * interval, 3 * interval}); got != want {
			t.Errorf("the leader checked at %s, want %s", got, want)
		}
		if got := len(r.logs.With("INFO background leader lock acquired")); got != 1 {
			t.Errorf("%d log lines about the lock, want 1", got)
		}
	})
}

// R2, R43: A standby asks for the lock once every interval. It returns its connection unchanged.
func TestStandbyReturnsConnectionUnchanged(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		// The pool's health check takes each idle connection for a moment. On the fake clock, it would always run at the
		// same time as the standby's check.
		b := newReplica(t, server.Client("b").Pool(t, func(c *pgxpool.Config) { c.HealthCheckPeriod = 24 * time.Hour }),
			interval).run(t)
		time.Sleep(100*interval + interval/2)
		b.requireStandby(t)
		if got := b.pool.Stat().NewConnsCount(); got != 1 {
			t.Errorf("100 checks opened %d connections, want 1", got)
		}
		if got := b.pool.Stat().AcquiredConns(); got != 0 {
			t.Errorf("%d connections are still in use", got)
		}
		var timeout string
		if err := b.pool.QueryRow(t.Context(), "SHOW idle_session_timeout").Scan(&timeout); err != nil || timeout != "0" {
			t.Errorf("idle_session_timeout of the pooled connection = %s, %v; want it unchanged", timeout, err)
		}
		if got := count(server, lockStatement); got != 102 {
			t.Errorf("%d lock statements, want 1 of the leader and 101 of the standby", got)
		}
	})
}

// R43: When a leader stops, one of twenty standbys takes over. Each of them asks for the lock only once.
func TestOneOfManyStandbysTakesOver(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		first := newReplica(t, server.Client("first").Pool(t), interval).run(t)
		synctest.Wait()
		standbys := make([]*replica, 20)
		for i := range standbys {
			standbys[i] = newReplica(t, server.Client(fmt.Sprint("standby", i)).Pool(t), interval).run(t)
		}
		time.Sleep(interval / 2)
		before := count(server, lockStatement)
		first.stop()
		time.Sleep(interval)
		leaders := 0
		for _, s := range standbys {
			if s.IsLeader() {
				leaders++
			}
		}
		if leaders != 1 {
			t.Errorf("%d of 20 standbys lead, want 1", leaders)
		}
		if got := count(server, lockStatement) - before; got != 20 {
			t.Errorf("%d lock statements in the interval after the release, want 20", got)
		}
	})
}

// R5, R16: While the server is down, each check logs one warning and counts one failed attempt. The replica
// leads soon after the server starts.
func TestRunContinuesWhileServerIsDown(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.Stop()
		r := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		time.Sleep(5*interval - interval/2)
		r.requireStandby(t)
		warnings := r.logs.With("WARN leader: acquire lock connection: ")
		if len(warnings) != 5 {
			t.Errorf("%d warnings in 5 checks:\n%s", len(warnings), strings.Join(warnings, "\n"))
		}
		const failed = "plexsphere_background_leader_failed_attempts_total"
		if got := r.metric(t, failed).GetCounter().GetValue(); got != 5 {
			t.Errorf("%v failed attempts in 5 checks", got)
		}
		server.Start()
		time.Sleep(interval)
		r.requireLeader(t)
		standby := newReplica(t, server.Client("b").Pool(t), interval).run(t)
		time.Sleep(5 * interval)
		if got := standby.metric(t, failed).GetCounter().GetValue(); got != 0 {
			t.Errorf("%v failed attempts although another replica has the lock", got)
		}
	})
}

// R5: The first attempt that succeeds after a failed one logs one line, whether it finds the lock taken or gets it.
func TestStandbyLogsThatAttemptsSucceedAgain(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		first := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		host := server.Client("b")
		r := newReplica(t, host.Pool(t), interval).run(t)
		requireLines := func(when string, want int) {
			t.Helper()
			time.Sleep(5 * interval)
			if got := len(r.logs.With(succeedAgain)); got != want {
				t.Errorf("%s: %d lines, want %d: %q", when, got, want, r.logs.With(""))
			}
		}
		requireLines("without a failure", 0)

		host.Cut()
		requireLines("while attempts time out", 0)
		host.Heal()
		requireLines("with the lock taken", 1)
		r.requireStandby(t)

		server.Stop()
		first.stop()
		requireLines("while the server is down", 1)
		server.Start()
		requireLines("with the lock free", 2)
		r.requireLeader(t)
	})
}

// R5: An attempt has not succeeded if it gets the lock but fails before the term, or if a stop ends it.
func TestUnfinishedAttemptIsNoSuccess(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		host := server.Client("a")
		r := newReplica(t, host.Pool(t, func(c *pgxpool.Config) {
			c.ConnConfig.DialFunc = onWrite(c.ConnConfig.DialFunc, func(statement string) {
				if strings.Contains(statement, "UNLISTEN") {
					server.TerminateClient("a")
				}
			})
		}), interval).run(t)
		time.Sleep(5*interval + interval/2)
		if got := len(r.logs.With("acquire lock connection")); got < 2 {
			t.Errorf("%d attempts have failed, want several: %q", got, r.logs.With(""))
		}

		host.Cut()
		time.Sleep(2 * interval)
		r.stop()
		<-r.returned
		if len(r.logs.With(succeedAgain)) != 0 {
			t.Errorf("log %q", r.logs.With(""))
		}
	})
}

// R6: While its network drops everything, each check of a standby times out. Two intervals after the network is
// back, the standby can lead.
func TestStandbyChecksTimeOutWithoutNetwork(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		host := server.Client("b")
		b := newReplica(t, host.Pool(t), interval).run(t)
		time.Sleep(3 * interval)
		host.Cut()
		time.Sleep(5 * interval)
		if len(b.logs.With("no answer within one check interval (5s)")) == 0 {
			t.Errorf("no warning mentions the timeout:\n%s", strings.Join(b.logs.With(""), "\n"))
		}
		a.stop()
		time.Sleep(interval) // the lock is free, but b cannot reach the server
		host.Heal()
		time.Sleep(2 * interval)
		b.requireLeader(t)
	})
}

// R7: If the answer to the lock statement is late, the lock is released. This holds for both context watchers.
func TestLateAnswerToLockStatementReleasesLock(t *testing.T) {
	for name, configure := range contextWatchers() {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				first := newReplica(t, server.Client("first").Pool(t), interval).run(t)
				synctest.Wait()
				host := server.Client("a")
				a := newReplica(t, host.Pool(t, configure, neverPing), interval).run(t)
				time.Sleep(interval / 2)
				first.stop()
				<-first.returned
				host.Delay(interval + time.Second)
				synctest.Sleep(interval / 2)
				requireHolder(t, server, "a") // the server has granted the lock, but a does not know yet
				time.Sleep(interval + 100*time.Millisecond)
				requireHolder(t, server, "nobody")
				a.requireStandby(t)
				b := newReplica(t, server.Client("b").Pool(t), interval).run(t)
				time.Sleep(5 * interval)
				b.requireLeader(t)
				a.requireStandby(t)
			})
		})
	}
}

// R7: If the elector cannot parse the answer to the lock statement, it closes the session, because that may hold the
// lock. It asks again at the next check.
func TestInvalidAnswerToLockStatementReleasesLock(t *testing.T) {
	for answer, warning := range map[string]string{
		"granted 2": `unexpected grant "2" of the lock statement`, // the fence is missing
		"perhaps":   `unexpected outcome "perhaps" of the lock statement`,
	} {
		t.Run(answer, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				first := newReplica(t, server.Client("first").Pool(t), interval).run(t)
				synctest.Wait()
				a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
				time.Sleep(interval / 2)
				for _, sent := range server.Statements() {
					if sent.Client == "a" && strings.Contains(sent.SQL, lockStatement) {
						server.Script(sent.SQL, answer) // a will send this lock statement again
					}
				}
				first.stop()
				<-first.returned
				if _, err := a.pool.Exec(t.Context(), "SELECT pg_try_advisory_lock(1886156915, 1)"); err != nil {
					t.Fatal(err)
				}
				requireHolder(t, server, "a")
				time.Sleep(interval)
				a.requireStandby(t)
				requireHolder(t, server, "nobody")
				if got := a.logs.With(""); len(got) != 1 ||
					!strings.Contains(got[0], "WARN leader: acquire lock connection: "+warning) {
					t.Errorf("log: %q, want one warning of the %s", got, warning)
				}
				time.Sleep(interval)
				a.requireLeader(t)
			})
		})
	}
}

// R8, R20: If the server ends the leader's session, the term ends at once. The log has the reason.
func TestTermEndsWhenServerEndsSession(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		time.Sleep(interval / 2)
		ctx, cancel, _ := a.Term(context.Background())
		defer cancel()
		terminateHolder(t, server)
		synctest.Wait()
		a.requireStandby(t)
		if cause := context.Cause(ctx); !errors.Is(cause, leader.ErrLeadershipLost) {
			t.Errorf("cause of the term's context = %v, want ErrLeadershipLost", cause)
		}
		if got := a.logs.With("WARN background leader lock lost"); len(got) != 1 || !strings.Contains(got[0], "57P01") {
			t.Errorf("log lines about the lost lock: %q; want one with the server's error", got)
		}
		time.Sleep(interval/2 - time.Millisecond)
		a.requireStandby(t)
		synctest.Sleep(time.Millisecond)
		a.requireLeader(t)
	})
}

// R8, R9: A leader that is cut off stops leading within two intervals. The server releases its lock within four,
// and another replica leads within five.
func TestPartitionedLeaderIsReplacedWithinFiveIntervals(t *testing.T) {
	for name, configure := range contextWatchers() {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				host := server.Client("a")
				a := newReplica(t, host.Pool(t, configure), interval).run(t)
				synctest.Wait()
				b := newReplica(t, server.Client("b").Pool(t), interval).run(t)
				time.Sleep(interval + time.Millisecond) // just after a check, which is the worst case
				host.Cut()
				cut := time.Now()
				demoted := timeUntil(cut, func() bool { return !a.IsLeader() })
				free := timeUntil(cut, func() bool { return holder(server) != "a" })
				led := timeUntil(cut, b.IsLeader)
				if demoted > 2*interval {
					t.Errorf("demoted after %v, want at most 2 intervals", demoted)
				}
				if free < 3*interval || free > 4*interval {
					t.Errorf("lock free after %v, want between 3 and 4 intervals", free)
				}
				if led > 5*interval {
					t.Errorf("next leader after %v, want at most 5 intervals", led)
				}
				host.Heal()
				time.Sleep(3 * interval)
				a.requireStandby(t)
				b.requireLeader(t)
			})
		})
	}
}

// R32: If the server restarts between two checks, a standby's pooled session is gone. The standby connects again within
// the same check, and logs no warning.
func TestStandbyReconnectsAfterServerRestart(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		neverPing := func(c *pgxpool.Config) {
			c.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false }
		}
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		b := newReplica(t, server.Client("b").Pool(t, neverPing), interval).run(t)
		time.Sleep(interval + interval/2)
		a.stop()
		<-a.returned
		server.Stop()
		server.Start()
		synctest.Sleep(interval / 2)
		b.requireLeader(t)
		if got := b.logs.With("WARN"); len(got) != 0 {
			t.Errorf("warnings: %q", got)
		}
	})
}

// R3: No replica leads if the lock functions return true but lock nothing.
func TestReplicaDoesNotLeadIfLocksDoNothing(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetLocksNoop(true)
		r := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		r.requireStandby(t)
		const warning = "the server granted lock 1886156915/1 but pg_locks does not show it"
		if got := r.logs.With("WARN leader: acquire lock connection: " + warning); len(got) != 1 {
			t.Errorf("warnings: %q", r.logs.With(""))
		}
	})
}

// R3: If the pooled session already holds the lock, the replica does not lead. It closes the session and asks again at
// the next check.
func TestReplicaDoesNotLeadIfSessionAlreadyHeldLock(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		pool := server.Client("a").Pool(t)
		if _, err := pool.Exec(t.Context(), "SELECT pg_try_advisory_lock(1886156915, 1)"); err != nil {
			t.Fatal(err)
		}
		r := newReplica(t, pool, interval).run(t)
		synctest.Wait()
		r.requireStandby(t)
		requireHolder(t, server, "nobody")
		if got := r.logs.With("already held lock 1886156915/1"); len(got) != 1 {
			t.Errorf("warnings: %q", r.logs.With(""))
		}
		synctest.Sleep(interval)
		r.requireLeader(t)
	})
}

// R17: No replica leads on a hot standby server. After its promotion, one does.
func TestReplicaDoesNotLeadOnHotStandby(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetRecovery(true)
		r := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		time.Sleep(2*interval + interval/2)
		r.requireStandby(t)
		if got := r.logs.With("WARN leader: acquire lock connection: the server is in recovery"); len(got) != 3 {
			t.Errorf("warnings: %q, want one per check", r.logs.With(""))
		}
		if got := r.pool.Stat().NewConnsCount(); got != 1 {
			t.Errorf("%d connections opened, want 1", got)
		}
		server.SetRecovery(false)
		time.Sleep(interval)
		r.requireLeader(t)
	})
}

// R18: The elector asks no server older than PostgreSQL 14 for a lock, because that has no idle_session_timeout.
func TestServerOlderThan14IsRejected(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetVersion("13.23 (Debian 13.23-1)")
		r := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		time.Sleep(interval + interval/2)
		r.requireStandby(t)
		got := r.logs.With("WARN leader: acquire lock connection: the server is PostgreSQL 13.23 (Debian 13.23-1): " +
			"idle_session_timeout, which bounds an orphaned lock, needs PostgreSQL 14 or newer")
		if len(got) != 2 {
			t.Errorf("warnings: %q, want one per check", r.logs.With(""))
		}
		if got := count(server, lockStatement); got != 0 {
			t.Errorf("%d lock statements, want 0", got)
		}
	})
}

// R8: The term ends before the lock connection closes.
func TestTermEndsBeforeLockConnectionCloses(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		host := server.Client("a")
		var a *replica
		var closes atomic.Int32
		pool := host.Pool(t, func(c *pgxpool.Config) {
			c.ConnConfig.DialFunc = onClose(c.ConnConfig.DialFunc, func() {
				closes.Add(1)
				if a.IsLeader() || a.gauge(t) != 0 {
					t.Error("the lock connection closes during the term")
				}
			})
		})
		a = newReplica(t, pool, interval)
		a.run(t)
		synctest.Wait()
		host.Cut()
		time.Sleep(2*interval + time.Second)
		if closes.Load() == 0 {
			t.Error("the lock connection did not close")
		}
	})
}

// R18: The elector accepts PostgreSQL 14.
func TestServer14IsAccepted(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetVersion("14.0")
		r := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		r.requireLeader(t)
	})
}

// R42: 200 lost terms leave no goroutine behind. If one were left, the bubble would fail the test.
func TestLostTermsLeaveNothingBehind(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		r := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		for range 200 {
			time.Sleep(2*interval + interval/2)
			r.requireLeader(t)
			terminateHolder(t, server)
			time.Sleep(2*interval - interval/2)
		}
		synctest.Wait() // wait for the check that is due now
		if got := len(r.logs.With("background leader lock acquired")); got < 200 {
			t.Errorf("%d terms, want at least 200", got)
		}
		if stat := r.pool.Stat(); stat.AcquiredConns() != 0 || stat.TotalConns() > 1 {
			t.Errorf("%d connections in use and %d in all, want 0 and at most 1", stat.AcquiredConns(), stat.TotalConns())
		}
	})
}

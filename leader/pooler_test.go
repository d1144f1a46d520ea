package leader_test

import (
	"context"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// R25: Behind a pooler in session mode, a replica leads and hands over.
func TestReplicaLeadsBehindSessionPooler(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetPooler(leadertest.SessionPooler)
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		b := newReplica(t, server.Client("b").Pool(t), interval).run(t)
		time.Sleep(20*interval + interval/2)
		first, second := a, b
		if b.IsLeader() {
			first, second = b, a
		}
		first.requireLeader(t)
		second.requireStandby(t)
		if got := append(a.logs.With("WARN"), b.logs.With("WARN")...); len(got) != 0 {
			t.Errorf("warnings: %q", got)
		}
		if got := first.logs.With("acquired"); len(got) != 1 {
			t.Errorf("terms: %q, want 1", got)
		}
		_, pid, _ := server.Holder(defaultKey())
		if got := first.logs.With("acquired"); !strings.Contains(got[0], "pid="+decimal(pid)) {
			t.Errorf("%q does not name backend %d", got, pid)
		}
		first.stop()
		<-first.returned
		requireHolder(t, server, "nobody")
		time.Sleep(interval + interval/2)
		second.requireLeader(t)
	})
}

// R23, R25: Behind a pooler in session mode, a standby leads within one interval after a clean stop.
func TestStandbyBehindSessionPoolerTakesOverWithinOneInterval(t *testing.T) {
	const steps = 20
	for step := range steps {
		inBubble(t, func(t *testing.T, server *leadertest.Server) {
			server.SetPooler(leadertest.SessionPooler)
			a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
			time.Sleep(interval)
			b := newReplica(t, server.Client("b").Pool(t), interval).run(t)
			time.Sleep(3*interval + time.Duration(step)*interval/steps)
			a.requireLeader(t)
			begin := time.Now()
			a.stop()
			if led := timeUntil(begin, b.IsLeader); led > interval {
				t.Errorf("stopped %d/%d of an interval after a check: next leader after %v, want at most %v", step, steps, led,
					interval)
			}
		})
	}
}

// R25: Behind a pooler in transaction mode, no replica leads or takes a lock. Each check logs a warning that names
// the pooler.
func TestReplicaDoesNotLeadBehindTransactionPooler(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetPooler(leadertest.TransactionPooler)
		server.Observe(func(change leadertest.LockChange) { t.Errorf("a lock was taken: %+v", change) })
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		b := newReplica(t, server.Client("b").Pool(t), interval).run(t)
		time.Sleep(20*interval + interval*3/4)
		for _, r := range []*replica{a, b} {
			r.requireStandby(t)
			if got := r.logs.With("a connection pooler does not keep this client's session to itself"); len(got) != 21 {
				t.Errorf("%d warnings name the pooler, want one per check; log %q", len(got), r.logs.With(""))
			}
		}
	})
}

// R25: If the pooler changes to transaction mode, two replicas never lead at once.
func TestPoolerModeChangeNeverCausesTwoLeaders(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetPooler(leadertest.SessionPooler)
		var replicas []*replica
		for _, name := range []string{"a", "b", "c"} {
			replicas = append(replicas, newReplica(t, server.Client(name).Pool(t), interval).run(t))
			time.Sleep(interval / 3)
		}
		time.Sleep(4 * interval)
		server.SetPooler(leadertest.TransactionPooler)
		for begin := time.Now(); time.Since(begin) < 30*interval; time.Sleep(10 * time.Millisecond) {
			if n := len(leaders(replicas)); n > 1 {
				t.Fatalf("%d replicas lead %v after the change", n, time.Since(begin))
			}
		}
	})
}

// R25: Some poolers tie a client to its backend when they see certain words in a statement. While the lock is
// taken, a standby behind a pooler sends none of them.
func TestStandbyBehindPoolerSendsNothingThatPins(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetPooler(leadertest.SessionPooler)
		newReplica(t, server.Client("a").Pool(t), interval).run(t)
		time.Sleep(interval)
		b := newReplica(t, server.Client("b").Pool(t), interval).run(t)
		time.Sleep(2 * interval) // it has probed the pooler and asked who has the lock, once each
		first := len(server.Statements())
		time.Sleep(10 * interval)
		b.requireStandby(t)
		pins := regexp.MustCompile(`(?i)\bSET\b|set_config|LISTEN|advisory_(?:un)?lock|try_advisory_lock`)
		checks := 0
		for _, statement := range server.Statements()[first:] {
			if statement.Client != "b" {
				continue
			}
			if checks++; pins.MatchString(statement.SQL) {
				t.Errorf("a statement that can pin: %s", statement.SQL)
			}
		}
		if checks < 10 {
			t.Errorf("%d statements in 10 intervals", checks)
		}
	})
}

// R25: A standby warns of a pooler in transaction mode while another replica still leads.
func TestStandbyWarnsOfTransactionPoolerBeforeItIsNeeded(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		newReplica(t, server.Client("direct").Pool(t), interval).run(t)
		synctest.Wait()
		server.SetPooler(leadertest.TransactionPooler)
		b := newReplica(t, server.Client("b").Pool(t), interval).run(t)
		time.Sleep(3 * interval) // later, the server ends the leader's session, whose statements now go elsewhere
		if got := b.logs.With("a connection pooler does not keep this client's session to itself"); len(got) != 1 {
			t.Errorf("log: %q, want one warning", b.logs.With(""))
		}
	})
}

// R5: A taken lock is no recovery for a standby that knows that its pooler would not let it lead.
func TestStandbyBehindUnfitPoolerLogsNoRecovery(t *testing.T) {
	for name, repair := range map[string]leadertest.Pooler{
		"session mode": leadertest.SessionPooler, "no pooler": leadertest.NoPooler,
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				const never = 1000 * interval // a leader's next check would go through the pooler
				first := newReplica(t, server.Client("first").Pool(t), never).run(t)
				synctest.Wait()
				server.SetPooler(leadertest.TransactionPooler)
				client := server.Client("b")
				b := newReplica(t, client.Pool(t), interval).run(t)
				requireRecoveries := func(want int) {
					t.Helper()
					time.Sleep(13*interval + interval/7)
					if got := len(b.logs.With(succeedAgain)); got != want || len(b.logs.With("WARN")) == 0 {
						t.Fatalf("%d recoveries, want a warning and %d; log %q", got, want, b.logs.With(""))
					}
				}
				requireRecoveries(0)

				server.SetPooler(repair)
				b.pool.Reset()
				first.stopped()
				requireRecoveries(1)
				b.requireLeader(t)

				// After the repair, a taken lock counts again.
				if err := b.StepDown(t.Context(), 2*interval); err != nil {
					t.Fatal(err)
				}
				newReplica(t, server.Client("next").Pool(t), interval).run(t)
				client.Cut()
				requireRecoveries(1)
				client.Heal()
				requireRecoveries(2)
				b.requireStandby(t)
			})
		})
	}
}

// R5: A probe that runs out of time does not make an unfit pooler fit.
func TestUnfinishedProbeOfUnfitPoolerLogsNoRecovery(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetPooler(leadertest.TransactionPooler)
		var isSlow atomic.Bool
		b := newReplica(t, server.Client("b").Pool(t, func(c *pgxpool.Config) {
			dial := c.ConnConfig.DialFunc
			c.ConnConfig.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
				if isSlow.Load() {
					time.Sleep(interval * 8 / 10)
				}
				return dial(ctx, network, addr)
			}
		}), interval).run(t)
		time.Sleep(interval / 7)
		isSlow.Store(true)
		time.Sleep(14 * interval)
		isSlow.Store(false)

		server.SetPooler(leadertest.NoPooler)
		other := newReplica(t, server.Client("other").Pool(t), 1000*interval).run(t)
		synctest.Wait()
		other.requireLeader(t)
		server.SetPooler(leadertest.TransactionPooler)

		time.Sleep(5 * interval)
		if b.logs.With(succeedAgain) != nil || b.logs.With("within one check interval") == nil {
			t.Errorf("want a probe without an answer, and no recovery; log %q", b.logs.With(""))
		}
	})
}

// R25: After a failed probe of the pooler, the next one comes 12 intervals later.
func TestFailedPoolerProbeIsRepeatedAfterTwelveIntervals(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetPooler(leadertest.TransactionPooler)
		begin := time.Now()
		newReplica(t, server.Client("a").Pool(t), interval).run(t)
		time.Sleep(24*interval + interval/2)
		var probes []time.Duration
		for _, statement := range server.Statements() {
			if strings.Contains(statement.SQL, "SELECT pg_catalog.set_config('idle_session_timeout'") {
				probes = append(probes, statement.At.Sub(begin))
			}
		}
		if want := []time.Duration{0, 12 * interval, 24 * interval}; !slices.Equal(probes, want) {
			t.Errorf("probes at %v, want them at %v", probes, want)
		}
	})
}

// R25: If the pooler changes to transaction mode, the leader's term ends at the next check.
func TestTermEndsWhenPoolerChangesToTransactionMode(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetPooler(leadertest.SessionPooler)
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		time.Sleep(interval + interval/2)
		a.requireLeader(t)
		server.SetPooler(leadertest.TransactionPooler)
		_, pid, _ := server.Holder(defaultKey())
		time.Sleep(interval)
		a.requireStandby(t)
		if got := count(server, "SELECT pg_terminate_backend(pid) FROM pg_locks WHERE pid = "+decimal(pid)+" AND"); got != 1 {
			t.Errorf("%d statements end backend %d, want 1", got, pid)
		}
		if got := a.logs.With("WARN background leader lock lost"); len(got) != 1 || !strings.Contains(got[0], "pooler") {
			t.Errorf("log: %q", a.logs.With(""))
		}
		time.Sleep(4 * interval)
		requireHolder(t, server, "nobody")
	})
}

// R25: If the unlock reaches another backend, the replica ends the backend that holds the lock. That backend could be
// too busy to reach its idle timeout.
func TestUnlockOnOtherBackendTerminatesLockBackend(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetPooler(leadertest.SessionPooler)
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		time.Sleep(interval + interval/2)
		a.requireLeader(t)
		_, pid, _ := server.Holder(defaultKey())
		server.SetPooler(leadertest.TransactionPooler)
		if err := a.StepDown(t.Context(), time.Hour); err == nil ||
			!strings.Contains(err.Error(), "no longer held the lock") {
			t.Errorf("StepDown = %v", err)
		}
		if got := count(server, "SELECT pg_terminate_backend(pid) FROM pg_locks WHERE pid = "+decimal(pid)+" AND"); got != 1 {
			t.Errorf("%d statements end backend %d, want 1", got, pid)
		}
	})
}

// R25: If Run's context ends during a probe, Run returns at once.
func TestStopDuringPoolerProbeReturnsAtOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetPooler(leadertest.TransactionPooler)
		a := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		begin := time.Now()
		a.stop()
		<-a.returned
		if took := time.Since(begin); took != 0 {
			t.Errorf("Run returned %v after its context had ended", took)
		}
		if lines := a.logs.With(""); len(lines) != 0 {
			t.Errorf("the attempt was logged: %q", lines)
		}
	})
}

// R25: If the pooler answers too slowly, the probe proves nothing, and the replica does not lead. The pooler could have
// sent the answer and the end of the session together.
func TestReplicaDoesNotLeadBehindSlowPooler(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetPooler(leadertest.SessionPooler)
		host := server.Client("a")
		pool := host.Pool(t)
		if err := pool.Ping(t.Context()); err != nil {
			t.Fatal(err)
		}
		host.Delay(interval / 4)
		a := newReplica(t, pool, interval).run(t)
		time.Sleep(interval - time.Millisecond)
		a.requireStandby(t)
		if got := a.logs.With("the connection goes through a pooler that took 1.25s to answer"); len(got) != 1 {
			t.Errorf("log: %q", a.logs.With(""))
		}
		host.Delay(interval / 8)
		time.Sleep(2 * interval)
		a.requireLeader(t)
	})
}

// R25: The elector closes the session after each probe, because the probe has changed its idle timeout.
func TestPoolerProbeClosesSession(t *testing.T) {
	for name, test := range map[string]struct {
		pooler  leadertest.Pooler
		delay   time.Duration
		warning string
	}{
		"failed":   {leadertest.TransactionPooler, 0, "does not keep this client's session to itself"},
		"too slow": {leadertest.SessionPooler, interval / 4, "a pooler that took 1.25s to answer"},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				server.SetPooler(test.pooler)
				host := server.Client("a")
				host.Delay(test.delay)
				a := newReplica(t, host.Pool(t, neverPing), interval).run(t)
				time.Sleep(interval - time.Millisecond)
				if pooled, open := a.pool.Stat().TotalConns(), server.Sessions(); pooled != 0 || open != 0 {
					t.Errorf("%d connections in the pool and %d sessions after the probe, want none", pooled, open)
				}
				time.Sleep(interval) // the next check probes again, unless the first probe failed
				if got := a.pool.Stat().TotalConns(); got != 0 {
					t.Errorf("%d connections in the pool after the second check, want none", got)
				}
				if got := a.logs.With(test.warning); len(got) != 2 {
					t.Errorf("log: %q, want two warnings with %q", a.logs.With(""), test.warning)
				}
			})
		})
	}
}

// R25: If a slow connection leaves no time for the probe, the next check probes again.
func TestPoolerProbeWithoutTimeIsRepeated(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetPooler(leadertest.SessionPooler)
		slow := interval * 8 / 10
		pool := server.Client("a").Pool(t, func(c *pgxpool.Config) {
			dial := c.ConnConfig.DialFunc
			c.ConnConfig.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
				time.Sleep(slow)
				slow = 0
				return dial(ctx, network, addr)
			}
		})
		begin := time.Now()
		a := newReplica(t, pool, interval).run(t)
		if led := timeUntil(begin, a.IsLeader); led > 3*interval {
			t.Errorf("led after %v; log %q", led, a.logs.With(""))
		}
	})
}

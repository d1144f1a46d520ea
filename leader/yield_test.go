package leader_test

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

const yields = "WARN background leader yields"

// working runs a pass once per interval until the test ends, and counts those that succeed.
func working(t *testing.T, r *replica, pass func(term context.Context) error) *atomic.Int64 {
	t.Helper()
	var successes atomic.Int64
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for ticks := time.Tick(interval); ; {
			if ran, err := r.Do(t.Context(), pass); ran && err == nil {
				successes.Add(1)
			}
			select {
			case <-ticks:
			case <-t.Context().Done():
				return
			}
		}
	})
	return &successes
}

func committingOn(t *testing.T, r *replica) *atomic.Int64 {
	t.Helper()
	return working(t, r, func(term context.Context) error {
		return leader.BeginFunc(term, r.pool, executing(term, "SELECT 1"))
	})
}

// failingLogins lets new connections fail while the flag is set.
func failingLogins(fail *atomic.Bool) func(*pgxpool.Config) {
	return func(c *pgxpool.Config) {
		dial := c.ConnConfig.DialFunc
		c.ConnConfig.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
			if fail.Load() {
				return nil, errors.New("password authentication failed")
			}
			return dial(ctx, network, addr)
		}
	}
}

// brokenLeaders start a replica that leads and cannot work.
func brokenLeaders() map[string]func(t *testing.T, host *leadertest.Client) *replica {
	refusing := func(keep bool) func(*testing.T, *leadertest.Client) *replica {
		return func(t *testing.T, host *leadertest.Client) *replica {
			return newReplica(t, host.Pool(t, func(c *pgxpool.Config) {
				c.PrepareConn = func(context.Context, *pgx.Conn) (bool, error) { return keep, errors.New("no") }
			}), interval).run(t)
		}
	}
	later := func(configure func(*atomic.Bool) func(*pgxpool.Config)) func(*testing.T, *leadertest.Client) *replica {
		return func(t *testing.T, host *leadertest.Client) *replica {
			var isBroken atomic.Bool
			r := newReplica(t, host.Pool(t, configure(&isBroken)), interval).run(t)
			synctest.Wait()
			isBroken.Store(true)
			r.pool.Reset()
			return r
		}
	}
	return map[string]func(*testing.T, *leadertest.Client) *replica{
		"full": func(t *testing.T, host *leadertest.Client) *replica {
			pool := host.Pool(t)
			exhaust(t, pool)
			return newReplica(t, pool, interval).run(t)
		},
		"closed": func(t *testing.T, host *leadertest.Client) *replica {
			r := newReplica(t, host.Pool(t), interval).run(t)
			synctest.Wait()
			r.pool.Close()
			return r
		},
		"closed with a connection in use": func(t *testing.T, host *leadertest.Client) *replica {
			r := newReplica(t, host.Pool(t), interval).run(t)
			synctest.Wait()
			held, err := r.pool.Acquire(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(held.Release)
			go r.pool.Close()
			synctest.Wait()
			return r
		},
		"PrepareConn fails":    refusing(true),
		"PrepareConn destroys": refusing(false),
		"logins fail":          later(failingLogins),
		"AfterConnect fails": later(func(isBroken *atomic.Bool) func(*pgxpool.Config) {
			return func(c *pgxpool.Config) {
				c.AfterConnect = func(context.Context, *pgx.Conn) error {
					return map[bool]error{true: errors.New("no such role")}[isBroken.Load()]
				}
			}
		}),
	}
}

// R40: Whenever a healthy replica starts in the first minute of a broken one's term, it commits within two minutes of
// that term's start. It then keeps the lock.
func TestBrokenLeaderYieldsToAHealthyReplica(t *testing.T) {
	for name, start := range brokenLeaders() {
		for _, delay := range []time.Duration{2 * time.Second, 29 * time.Second, 37 * time.Second, time.Minute} {
			t.Run(name+" "+delay.String(), func(t *testing.T) {
				inBubble(t, func(t *testing.T, server *leadertest.Server) {
					broken := start(t, server.Client("broken"))
					committingOn(t, broken)
					time.Sleep(delay)
					healthy := newReplica(t, server.Client("healthy").Pool(t), interval).run(t)
					commits := committingOn(t, healthy)
					time.Sleep(2*time.Minute - delay)
					if commits.Load() == 0 {
						t.Errorf("no commit; log: %q", broken.logs.With(""))
					}
					time.Sleep(5 * time.Minute)
					if got := healthy.logs.With("acquired"); len(got) != 1 || !healthy.IsLeader() {
						t.Errorf("want one term that lasts; log: %q", healthy.logs.With(""))
					}
				})
			})
		}
	}
}

// R40: A pass that still runs at a check is no proof that the pool works.
func TestLeaderYieldsWhenItsFirstPassFailsLate(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		broken := brokenLeaders()["PrepareConn fails"](t, server.Client("broken"))
		working(t, broken, func(term context.Context) error {
			select {
			case <-time.After(3 * interval):
			case <-term.Done():
			}
			return broken.pool.Ping(term)
		})
		time.Sleep(interval / 2)
		healthy := newReplica(t, server.Client("healthy").Pool(t), interval).run(t)
		time.Sleep(20 * interval)
		healthy.requireLeader(t)
	})
}

// R40: A leader that cannot log in any more yields even before its next job is due.
func TestIdleLeaderYieldsWhenLoginsFail(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		brokenLeaders()["logins fail"](t, server.Client("broken"))
		healthy := newReplica(t, server.Client("healthy").Pool(t), interval).run(t)
		time.Sleep(20 * interval)
		healthy.requireLeader(t)
	})
}

// R40: A lone replica leads again on the same session, and in the end offers the lock once an hour.
func TestLoneBrokenLeaderRarelyPauses(t *testing.T) {
	for _, name := range []string{"full", "logins fail"} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				const day = 24 * time.Hour
				server.SetRecording(false)
				r := brokenLeaders()[name](t, server.Client("a"))
				time.Sleep(interval / 2)
				_, session, _ := server.Holder(defaultKey())
				var without time.Duration
				for range day / interval {
					if time.Sleep(interval); !r.IsLeader() {
						without += interval
					}
				}
				offers := len(r.logs.With(yields))
				if t.Logf("%d offers, %v without a term", offers, without); without >= day/100 || offers < 24 || offers > 31 {
					t.Error("want one offer an hour after the first ones, and less than 1 % without a term")
				}
				if _, now, _ := server.Holder(defaultKey()); now != session {
					t.Errorf("session %d has the lock, want %d", now, session)
				}
			})
		})
	}
}

// R40: If all pools are full, the replicas take turns ever more rarely, and one leads nearly all the time.
func TestFullPoolsOnAllReplicasKeepALeader(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		a, b := brokenLeaders()["full"](t, server.Client("a")), brokenLeaders()["full"](t, server.Client("b"))
		time.Sleep(3*time.Hour + interval/2)
		before, without := len(a.logs.With(yields))+len(b.logs.With(yields)), 0
		for range 2 * time.Hour / interval {
			if time.Sleep(interval); !a.IsLeader() && !b.IsLeader() {
				without++
			}
		}
		if offers := len(a.logs.With(yields)) + len(b.logs.With(yields)) - before; offers > 4 || without > 4 {
			t.Errorf("in two hours: %d offers, and %d intervals without a leader", offers, without)
		}
	})
}

// R25, R40: The kept session needs no new connection for the test of a pooler.
func TestLoneLeaderBehindAPoolerLeadsAgainWithoutALogin(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		server.SetPooler(leadertest.SessionPooler)
		var fail atomic.Bool
		r := newReplica(t, server.Client("a").Pool(t, failingLogins(&fail)), interval).run(t)
		time.Sleep(interval)
		fail.Store(true)
		r.pool.Reset()
		time.Sleep(25 * interval)
		if r.requireLeader(t); len(r.logs.With(yields)) != 1 {
			t.Errorf("want one offer; log: %q", r.logs.With(""))
		}
	})
}

// R40: A pool that is in use ends no term, even if the elector never gets a connection of it.
func TestBusyPoolEndsNoTerm(t *testing.T) {
	type tenant struct{}
	hold := func(ctx context.Context, pool *pgxpool.Pool, length time.Duration) error {
		return pool.AcquireFunc(ctx, func(*pgxpool.Conn) error {
			select {
			case <-time.After(length):
			case <-ctx.Done():
			}
			return nil
		})
	}
	// use keeps each connection for this long, and has more users than connections.
	use := func(t *testing.T, pool *pgxpool.Pool, length time.Duration) {
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		for range 20 {
			running.Go(func() {
				for hold(t.Context(), pool, length) == nil {
					continue
				}
			})
		}
		synctest.Wait()
	}
	for name, start := range map[string]func(t *testing.T, host *leadertest.Client) *replica{
		"a burst of requests": func(t *testing.T, host *leadertest.Client) *replica {
			pool := host.Pool(t)
			use(t, pool, 3*interval)
			return newReplica(t, pool, interval).run(t)
		},
		"long jobs while logins fail": func(t *testing.T, host *leadertest.Client) *replica {
			var fail atomic.Bool
			r := newReplica(t, host.Pool(t, failingLogins(&fail)), interval).run(t)
			synctest.Wait()
			use(t, r.pool, 24*time.Hour)
			fail.Store(true)
			return r
		},
		"a hook that needs the tenant of the work": func(t *testing.T, host *leadertest.Client) *replica {
			r := newReplica(t, host.Pool(t, func(c *pgxpool.Config) {
				c.PrepareConn = func(ctx context.Context, _ *pgx.Conn) (bool, error) {
					return true, map[bool]error{true: errors.New("no tenant")}[ctx.Value(tenant{}) == nil]
				}
			}), interval).run(t)
			working(t, r, func(term context.Context) error {
				return hold(context.WithValue(term, tenant{}, 1), r.pool, 24*time.Hour)
			})
			return r
		},
		"guarded work on another pool": func(t *testing.T, host *leadertest.Client) *replica {
			r, other := brokenLeaders()["full"](t, host), host.Pool(t)
			working(t, r, func(term context.Context) error { return leader.BeginFunc(term, other, executing(term)) })
			return r
		},
		"logins fail now and then": func(t *testing.T, host *leadertest.Client) *replica {
			var fail atomic.Bool
			r := newReplica(t, host.Pool(t, failingLogins(&fail)), interval).run(t)
			var passes int
			working(t, r, func(term context.Context) error {
				passes++
				fail.Store(passes%5 > 1)
				r.pool.Reset()
				return hold(term, r.pool, 0)
			})
			return r
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				r := start(t, server.Client("busy"))
				time.Sleep(interval)
				newReplica(t, server.Client("other").Pool(t), interval).run(t)
				time.Sleep(100 * interval)
				if r.requireLeader(t); len(r.logs.With("acquired")) != 1 {
					t.Errorf("want one term; log: %q", r.logs.With(""))
				}
			})
		})
	}
}

// R40: The leader's login is revoked, and the connections of its pool expire. Alone, it leads again without a login.
// Then a replica with a valid login starts, and does the work.
func TestPostgresLeaderWithARevokedLoginYields(t *testing.T) {
	t.Parallel()
	db := clusterWithWork(t)
	mustExec(t, db, "INSERT INTO work VALUES (0)", "GRANT ALL ON work TO PUBLIC", "CREATE USER a", "CREATE USER b")
	as := func(role string) *replica {
		return newReplica(t, db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = role }), time.Second).run(t)
	}
	first := as("a")
	requireWork(t, first)
	mustExec(t, db, "ALTER ROLE a NOLOGIN")
	first.pool.Reset()
	committingOn(t, first)
	awaitLog(t, first, yields)
	awaitLeader(t, first)
	requireWork(t, as("b"))
}

package leader_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

func countDials(dials *atomic.Int64) func(*pgxpool.Config) {
	return func(c *pgxpool.Config) {
		dial := c.ConnConfig.DialFunc
		c.ConnConfig.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
			dials.Add(1)
			return dial(ctx, network, addr)
		}
	}
}

// releaseTracer is a tracer that is called when a connection returns to the pool.
type releaseTracer struct {
	pgx.QueryTracer
	hook func()
}

func (r releaseTracer) TraceRelease(*pgxpool.Pool, pgxpool.TraceReleaseData) { r.hook() }

// R32, R36: Whatever the application does to the pool, a standby warns, opens few connections, takes over within an
// interval, and can be stopped.
func TestTroubleOfThePoolDoesNotStopTheElection(t *testing.T) {
	for name, trouble := range map[string]func(c *pgxpool.Config, hang func()){
		"full": func(*pgxpool.Config, func()) {},
		"PrepareConn refuses": func(c *pgxpool.Config, _ func()) {
			c.PrepareConn = func(context.Context, *pgx.Conn) (bool, error) { return false, nil }
		},
		"PrepareConn fails": func(c *pgxpool.Config, _ func()) {
			c.PrepareConn = func(context.Context, *pgx.Conn) (bool, error) { return false, errors.New("no tenant") }
		},
		"PrepareConn hangs": func(c *pgxpool.Config, hang func()) {
			c.PrepareConn = func(context.Context, *pgx.Conn) (bool, error) { hang(); return true, nil }
		},
		"ShouldPing hangs": func(c *pgxpool.Config, hang func()) {
			c.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { hang(); return false }
		},
		"AfterConnect hangs": func(c *pgxpool.Config, hang func()) {
			c.AfterConnect = func(context.Context, *pgx.Conn) error { hang(); return nil }
		},
		"AfterRelease hangs": func(c *pgxpool.Config, hang func()) {
			c.AfterRelease = func(*pgx.Conn) bool { hang(); return true }
		},
		"a tracer hangs": func(c *pgxpool.Config, hang func()) { c.ConnConfig.Tracer = releaseTracer{hook: hang} },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, server *leadertest.Server) {
				first := newReplica(t, server.Client("first").Pool(t), interval).run(t)
				synctest.Wait()
				var dials atomic.Int64
				pool := server.Client("second").Pool(t, countDials(&dials), func(c *pgxpool.Config) {
					c.MaxConns = 4
					trouble(c, func() { <-t.Context().Done() })
				})
				if name == "full" {
					exhaust(t, pool)
				}
				second := newReplica(t, pool, interval).run(t)
				time.Sleep(100*interval + interval/2)
				if got := dials.Load(); got > 6 {
					t.Errorf("%d connections in 100 intervals, want at most 6", got)
				}
				if got := second.logs.With("WARN leader: acquire lock connection"); len(got) == 0 || len(got) > 12 {
					t.Errorf("%d warnings: %q", len(got), got)
				}
				first.stopped()
				time.Sleep(interval)
				second.requireLeader(t)
				requireStops(t, second)
			})
		})
	}
}

func requireStops(t *testing.T, r *replica) {
	t.Helper()
	r.stop()
	select {
	case <-r.returned:
	case <-time.After(2*time.Second + time.Millisecond):
		t.Error("Run does not return")
	}
}

// R31, R36: A BeforeConnect that ignores its context neither prevents nor ends a term. The leader warns, few calls pile
// up, and the end of its session is noticed at once.
func TestBeforeConnectThatHangsLeavesTheLeaderAlone(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		var calls atomic.Int64
		r := newReplica(t, server.Client("a").Pool(t, func(c *pgxpool.Config) {
			c.BeforeConnect = func(context.Context, *pgx.ConnConfig) error {
				if calls.Add(1) > 1 {
					<-t.Context().Done()
				}
				return nil
			}
		}), interval).run(t)
		for range 102 { // a primary check is under way at the end
			time.Sleep(interval)
			if !r.IsLeader() {
				t.Fatalf("no leader; log: %q", r.logs.With(""))
			}
		}
		if got := r.logs.With("WARN"); len(got) != 1 || !strings.Contains(got[0], "BeforeConnect") || calls.Load() > 5 {
			t.Errorf("%d calls; warnings: %q", calls.Load(), got)
		}
		time.Sleep(interval * 7 / 8)
		terminateHolder(t, server)
		synctest.Wait()
		r.requireStandby(t)
		requireStops(t, r)
	})
}

// R32: A standby gives its own connection up when the pool has room again.
func TestPostgresStandbyReturnsToAPoolWithRoom(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	awaitLeader(t, newReplica(t, db.Pool(t), maxWait).run(t))
	pool := db.Pool(t, func(c *pgxpool.Config) { c.MaxConns, c.ConnConfig.RuntimeParams["application_name"] = 1, db.Name })
	release := exhaust(t, pool)
	awaitLog(t, newReplica(t, pool, shortInterval/2).run(t), "so the elector uses its own")
	release()
	awaitTrue(t, db, "SELECT count(*) = 1 FROM pg_stat_activity WHERE application_name = current_database()")
}

// R36: A lock session outside the pool has the name that AfterConnect gives it.
func TestPostgresOwnConnectionRunsAfterConnect(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	pool := db.Pool(t, func(c *pgxpool.Config) {
		c.PrepareConn = func(context.Context, *pgx.Conn) (bool, error) { return true, errors.New("no tenant") }
		c.AfterConnect = func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, "SET application_name = shop")
			return err
		}
	})
	awaitLeader(t, newReplica(t, pool, maxWait, func(c *leader.Config) { c.Name = "a" }).run(t))
	awaitTrue(t, db, `SELECT true FROM pg_stat_activity WHERE application_name = 'shop/a'
		AND datname = current_database()`)
}

// R31, R32: The address has moved, and the old primary keeps its sessions. No term begins there, so no fence is higher
// than that of the real leader. A replica whose pool is full of old connections leads on the new primary.
func TestPostgresNoTermBeginsOnTheOldPrimary(t *testing.T) {
	t.Parallel()
	before, after := clusterWithWork(t), clusterWithWork(t)
	address := newAddress(before.Server)
	idle, full := address.pool(t, before), address.pool(t, before)
	exhaust(t, full)
	address.move(after.Server)
	late := newReplica(t, idle, maxWait).run(t)
	awaitLog(t, late, "WARN leader: acquire lock connection: new connections reach another server")
	if got := late.logs.With("acquired"); len(got) != 0 {
		t.Errorf("a term began on the old primary: %q", got)
	}
	awaitFree(t, before.Connect(t))
	late.stopped()
	awaitLeader(t, newReplica(t, full, shortInterval).run(t))
	awaitHolder(t, after.Connect(t))
}

// R25: A pooler that hides the end of an idle session cannot be told from one in transaction mode. The warning names
// both causes.
func TestPostgresPoolerThatReadsOnlyDuringStatementsIsNamed(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	r := newReplica(t, db.Pool(t, func(c *pgxpool.Config) {
		dial := c.ConnConfig.DialFunc
		c.ConnConfig.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
			server, err := dial(ctx, network, addr)
			if err != nil {
				return nil, err
			}
			client, pooler := net.Pipe()
			go poolLazily(pooler, server)
			return client, nil
		}
	}), time.Second).run(t)
	awaitLog(t, r, "does not tell an idle client that its session has ended")
	r.requireStandby(t)
}

// poolLazily passes on each message of the client and its answer, with another process id.
func poolLazily(client, server net.Conn) {
	defer client.Close()
	defer server.Close()
	answers, message := pgproto3.NewFrontend(server, nil), make([]byte, 1<<16)
	for {
		n, err := client.Read(message)
		if err != nil {
			return
		}
		_, _ = server.Write(message[:n])
		for ready := false; !ready; {
			answer, err := answers.Receive()
			if err != nil {
				return
			}
			if key, ok := answer.(*pgproto3.BackendKeyData); ok {
				key.ProcessID++
			}
			_, ready = answer.(*pgproto3.ReadyForQuery)
			wire, _ := answer.Encode(nil)
			_, _ = client.Write(wire)
		}
	}
}

// R32: A replica whose pool was full and is now closed could not work, so it stays a standby.
func TestClosedPoolEndsTheOwnConnection(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		first := newReplica(t, server.Client("first").Pool(t), interval).run(t)
		pool := server.Client("second").Pool(t)
		release := exhaust(t, pool)
		second := newReplica(t, pool, interval).run(t)
		time.Sleep(interval / 2)
		release()
		pool.Close()
		first.stopped()
		time.Sleep(2 * interval)
		second.requireStandby(t)
	})
}

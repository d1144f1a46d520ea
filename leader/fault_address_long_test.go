//go:build long

package leader_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// failover is a primary and a standby behind one address, and three replicas. The pool of each replica has ten idle
// connections.
type failover struct {
	old, next *pgserver.Server
	address   *address
	replicas  []*replica
}

func newFailover(t *testing.T) *failover {
	t.Helper()
	db := clusterWithWork(t)
	f := &failover{old: db.Server, next: pgtest.Standby(t, db.Server, pgserver.Options{}), address: newAddress(db.Server)}
	for range 3 {
		pool := f.address.pool(t, db, func(c *pgxpool.Config) { c.MaxConns = 10 })
		f.replicas = append(f.replicas, newReplica(t, pool, longInterval))
	}
	f.fillPools(t)
	for _, r := range f.replicas {
		r.run(t)
	}
	f.awaitLeader(t)
	return f
}

// fillPools lets each replica open as many connections as its pool can have.
func (f *failover) fillPools(t *testing.T) {
	t.Helper()
	for _, r := range f.replicas {
		exhaust(t, r.pool)()
	}
}

// awaitLeader returns the replica that leads.
func (f *failover) awaitLeader(t *testing.T) (leads *replica) {
	t.Helper()
	pgtest.Eventually(t, maxWait, "a replica leads", func() (bool, string) {
		var log []string
		for _, r := range f.replicas {
			if r.IsLeader() {
				leads = r
				return true, ""
			}
			log = append(log, r.logs.With("")...)
		}
		return false, strings.Join(log, "\n")
	})
	return leads
}

// requireTakeover checks that a replica leads within that many intervals after begin, and that its pool leads to the
// new primary.
func (f *failover) requireTakeover(t *testing.T, begin time.Time, intervals time.Duration) {
	t.Helper()
	leads := f.awaitLeader(t)
	if took := time.Since(begin); took > intervals*longInterval+parallelSlack {
		t.Errorf("the next replica led after %v, want at most %d intervals; log:\n%s", took, intervals,
			strings.Join(leads.logs.With(""), "\n"))
	}
	term := termOf(t, leads)
	if err := leader.BeginFunc(term, leads.pool, insert(term)); err != nil {
		t.Errorf("the work of the new leader: %v", err)
	}
}

// R32: The primary stops, another server is promoted, and the old one returns as a standby. Only then does the
// address move. All pools have ten idle connections to the old server, but a replica leads two intervals after the
// move.
func TestFaultAddressMovesAfterTheOldPrimaryReturned(t *testing.T) {
	t.Parallel()
	f := newFailover(t)
	if err := errors.Join(f.old.Stop(pgserver.Fast), f.next.Promote(t.Context()), f.old.Demote(),
		f.old.Start(t.Context())); err != nil {
		t.Fatal(err)
	}
	f.fillPools(t)
	pgtest.Eventually(t, maxWait, "each replica has asked the standby", func() (bool, string) {
		for _, r := range f.replicas {
			if len(r.logs.With("the server is in recovery")) == 0 {
				return false, strings.Join(r.logs.With(""), "\n")
			}
		}
		return true, ""
	})
	begin := time.Now()
	f.address.move(f.next)
	f.requireTakeover(t, begin, 2)
}

// R32: The primary hangs with all connections of the pools, another server is promoted, and the address moves. The
// old leader stops after two intervals. A replica leads on the new primary within five intervals.
func TestFaultPrimaryHangsAndAddressMoves(t *testing.T) {
	t.Parallel()
	f := newFailover(t)
	old := f.awaitLeader(t)
	begin := time.Now()
	if err := f.old.Pause(); err != nil {
		t.Fatal(err)
	}
	pgtest.Eventually(t, maxWait, "the old leader stops", func() (bool, string) { return !old.IsLeader(), "" })
	if took := time.Since(begin); took > 2*longInterval+parallelSlack {
		t.Errorf("the old leader stopped after %v, want at most 2 intervals", took)
	}
	if err := f.next.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	moved := time.Now()
	f.address.move(f.next)
	f.requireTakeover(t, moved, 5)
}

// R32: The first host of the connection string accepts connections and says nothing. A replica leads on the second
// one.
func TestFaultFirstHostIsSilent(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = silent.Close() })
	_, port, _ := net.SplitHostPort(silent.Addr().String())
	hosts := &pgtest.DB{DSN: fmt.Sprintf("host=127.0.0.1,127.0.0.1 port=%s,%d user=postgres dbname=%s sslmode=disable",
		port, db.Server.Port(), db.Name)}
	r := newReplica(t, hosts.Pool(t), longInterval).run(t)
	awaitLeader(t, r)
}

// noDeadlines is a connection without deadlines, as a tunnel may provide it. Setting one fails, or does nothing.
type noDeadlines struct {
	net.Conn
	err error
}

func (c noDeadlines) SetDeadline(time.Time) error      { return c.err }
func (c noDeadlines) SetReadDeadline(time.Time) error  { return c.err }
func (c noDeadlines) SetWriteDeadline(time.Time) error { return c.err }

// R33: Over connections without deadlines, a leader has one unbroken term while the server answers. If the network
// fails, the term ends in time, and Run can be stopped. A standby goes on checking.
func TestFaultConnectionsWithoutDeadlines(t *testing.T) {
	t.Parallel()
	for name, refusal := range map[string]error{"fail": errors.New("deadline not supported"), "do nothing": nil} {
		t.Run("deadlines that "+name, func(t *testing.T) {
			t.Parallel()
			db := pgtest.Database(t)
			network, err := faultproxy.Start(fmt.Sprint("127.0.0.1:", db.Server.Port()))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(network.Close)
			tunnel := func(c *pgxpool.Config) {
				c.ConnConfig.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
					conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", network.Addr())
					return noDeadlines{conn, refusal}, err
				}
			}
			admin := db.Connect(t)
			first := newReplica(t, db.Pool(t, tunnel), longInterval).run(t)
			awaitLeader(t, first)
			pid := awaitHolder(t, admin)
			second := newReplica(t, db.Pool(t, tunnel), longInterval).run(t)
			awaitVerified(t, admin, pid, 8)
			if got := first.logs.With(""); len(got) != 1 {
				t.Errorf("log: %q, want one term", got)
			}
			first.requireLeader(t)
			network.Cut()
			pgtest.Eventually(t, maxWait, "the term ends", func() (bool, string) {
				return !first.IsLeader(), strings.Join(first.logs.With(""), "\n")
			})
			stopped := time.Now()
			first.stop()
			<-first.returned
			if took := time.Since(stopped); took > 2*time.Second+parallelSlack {
				t.Errorf("Run returned after %v, want about 2 s at most", took)
			}
			network.Heal()
			awaitLeader(t, second)
		})
	}
}

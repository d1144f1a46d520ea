package leader_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// cannotEnd is the log line of a new leader that names what it cannot end.
const cannotEnd = "WARN background leader cannot end transactions of earlier terms"

// awaitLog waits for a log line with the text.
func awaitLog(t *testing.T, r *replica, text string) {
	t.Helper()
	pgtest.Eventually(t, maxWait, "a log line with "+text, func() (bool, string) {
		return len(r.logs.With(text)) > 0, strings.Join(r.logs.With(""), "\n")
	})
}

// mustExec runs the statements as the superuser.
func mustExec(t *testing.T, db *pgtest.DB, statements ...string) {
	t.Helper()
	conn := db.Connect(t)
	for _, statement := range statements {
		if _, err := conn.Exec(t.Context(), statement); err != nil {
			t.Fatal(err)
		}
	}
}

// awaitTrue waits until the query returns true.
func awaitTrue(t *testing.T, db *pgtest.DB, query string) {
	t.Helper()
	conn := db.Connect(t)
	pgtest.Eventually(t, maxWait, query, func() (holds bool, state string) {
		err := conn.QueryRow(t.Context(), query).Scan(&holds)
		return holds, fmt.Sprint(err)
	})
}

// exhaust takes all connections of the pool. The returned function releases them.
func exhaust(t *testing.T, pool *pgxpool.Pool) (release func()) {
	t.Helper()
	var taken []*pgxpool.Conn
	for range pool.Config().MaxConns {
		ctx, cancel := context.WithTimeout(t.Context(), maxWait)
		conn, err := pool.Acquire(ctx)
		cancel()
		if err != nil {
			t.Fatal(err)
		}
		taken = append(taken, conn)
	}
	release = func() {
		for _, conn := range taken {
			conn.Release()
		}
		taken = nil
	}
	t.Cleanup(release) // otherwise the pool could not be closed
	return release
}

// createRole creates a normal role with these settings. Pass its result to a pool that logs in as this role.
func createRole(t *testing.T, db *pgtest.DB, settings ...string) func(*pgxpool.Config) {
	t.Helper()
	role := db.Name + "_plain"
	run := func(ctx context.Context, sql string) error { return db.Server.Exec(ctx, "postgres", sql) }
	if err := run(t.Context(), "CREATE ROLE "+role+" LOGIN"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := run(context.Background(), "DROP ROLE "+role); err != nil {
			t.Error(err)
		}
	})
	for _, setting := range settings {
		if err := run(t.Context(), "ALTER ROLE "+role+" SET "+setting); err != nil {
			t.Fatal(err)
		}
	}
	return func(c *pgxpool.Config) { c.ConnConfig.User = role }
}

// address is what a DNS name or a virtual IP is to a client: it can move to another server. Open connections stay.
type address struct {
	port    atomic.Int64
	dialled atomic.Int64 // how many connections were opened
}

func newAddress(server *pgserver.Server) *address {
	a := &address{}
	a.move(server)
	return a
}

func (a *address) move(to *pgserver.Server) { a.port.Store(int64(to.Port())) }

// pool returns a pool that connects to the address. It has idle sessions, as that of an application does.
func (a *address) pool(t *testing.T, db *pgtest.DB, configure ...func(*pgxpool.Config)) *pgxpool.Pool {
	t.Helper()
	dial := func(c *pgxpool.Config) {
		c.ConnConfig.DialFunc = func(ctx context.Context, network, _ string) (net.Conn, error) {
			a.dialled.Add(1)
			return (&net.Dialer{}).DialContext(ctx, network, fmt.Sprint("127.0.0.1:", a.port.Load()))
		}
	}
	pool := db.Pool(t, append([]func(*pgxpool.Config){dial}, configure...)...)
	var idle [2]*pgxpool.Conn
	for i := range idle {
		var err error
		if idle[i], err = pool.Acquire(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for _, conn := range idle {
		conn.Release()
	}
	return pool
}

// clusterWithWork starts a server that has the table for rows of background work.
func clusterWithWork(t *testing.T) *pgtest.DB {
	t.Helper()
	server := pgtest.Cluster(t, pgserver.Options{})
	if err := server.Exec(t.Context(), "postgres", "CREATE TABLE work (id int)"); err != nil {
		t.Fatal(err)
	}
	return &pgtest.DB{DSN: server.DSN("postgres"), Server: server}
}

// startProxy starts a proxy in front of the server. Pass the returned function to a pool that connects through it.
func startProxy(t *testing.T, server *pgserver.Server) (*faultproxy.Proxy, func(*pgxpool.Config)) {
	t.Helper()
	proxy, err := faultproxy.Start(fmt.Sprintf("127.0.0.1:%d", server.Port()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(proxy.Close)
	return proxy, func(c *pgxpool.Config) { c.ConnConfig.Host, c.ConnConfig.Port = proxy.Host(), proxy.Port() }
}

// startPgBouncer starts a server with a PgBouncer in front of it. It returns the database through PgBouncer and
// directly.
func startPgBouncer(t *testing.T, mode string, poolSize int) (b *pgbouncer.Bouncer, through, around *pgtest.DB) {
	t.Helper()
	server := pgtest.Cluster(t, pgserver.Options{})
	b, err := pgbouncer.Start(t.Context(), pgbouncer.Options{Server: server, Mode: mode, PoolSize: poolSize})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Error(err)
		}
	})
	return b, &pgtest.DB{DSN: b.DSN("postgres"), Server: server}, &pgtest.DB{DSN: server.DSN("postgres"), Server: server}
}

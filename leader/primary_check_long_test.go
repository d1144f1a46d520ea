//go:build long

package leader_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// The address of the database moves to another server, and the old one stays up. The old leader, who still
// has its session, stops after its primary check. Until then the guard refuses its transactions on the new server. No
// replica leads on the old server afterwards, though their pools had idle sessions there.
func TestFaultAddressMovesToAnotherServer(t *testing.T) {
	t.Parallel()
	for _, readOnly := range []string{"off", "on"} {
		t.Run("read-only "+readOnly, func(t *testing.T) {
			t.Parallel()
			before, after := clusterWithWork(t), clusterWithWork(t)
			address := newAddress(before.Server)
			first := newReplica(t, address.pool(t, before), shortInterval).run(t)
			term := termOf(t, first)
			standby := newReplica(t, address.pool(t, before), shortInterval).run(t)
			for _, statement := range []string{
				"ALTER SYSTEM SET default_transaction_read_only = " + readOnly, "SELECT pg_reload_conf()",
			} {
				if err := before.Server.Exec(t.Context(), "postgres", statement); err != nil {
					t.Fatal(err)
				}
			}
			address.move(after.Server)
			started := newReplica(t, address.pool(t, before), shortInterval).run(t)
			next := termOf(t, started)
			if err := leader.BeginFunc(next, started.pool, insert(next)); err != nil {
				t.Error(err)
			}
			if err := leader.BeginFunc(term, started.pool, insert(term)); !errors.Is(err, leader.ErrLeadershipLost) {
				t.Errorf("a transaction of the old leader on the new server: %v, want ErrLeadershipLost", err)
			}
			awaitNoSessions(t, before)
			const reason = "WARN background leader lock lost"
			if got := first.logs.With(reason); len(got) != 1 || !strings.Contains(got[0], "another server") {
				t.Errorf("log of the old leader: %q", first.logs.With(""))
			}
			standby.requireStandby(t)
			started.requireLeader(t)
			requireRows(t, after, 1)
		})
	}
}

// awaitNoSessions waits until no replica has a session on the server.
func awaitNoSessions(t *testing.T, db *pgtest.DB) {
	t.Helper()
	admin := db.Connect(t)
	pgtest.Eventually(t, maxWait, "no replica has a session on the old server", func() (bool, string) {
		var sessions int
		err := admin.QueryRow(t.Context(), `SELECT count(*) FROM pg_stat_activity
			WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()`).Scan(&sessions)
		return err == nil && sessions == 0, fmt.Sprint(sessions, err)
	})
}

// A server that shuts down in smart mode keeps its sessions but refuses new ones. Its leader steps down at the
// primary check. No other replica leads there on an idle session of its pool, so the server can stop.
func TestFaultServerShutsDownInSmartMode(t *testing.T) {
	t.Parallel()
	db := clusterWithWork(t)
	address := newAddress(db.Server)
	first := newReplica(t, address.pool(t, db), shortInterval).run(t)
	awaitLeader(t, first)
	second := newReplica(t, address.pool(t, db), shortInterval).run(t)
	if err := db.Server.Stop(pgserver.Smart); err != nil {
		t.Errorf("the server does not stop: %v; logs:\n%s", err,
			strings.Join(append(first.logs.With(""), second.logs.With("")...), "\n"))
	}
	if got := first.logs.With("WARN background leader lock lost"); len(got) != 1 ||
		!strings.Contains(got[0], "the server accepts no new connections") {
		t.Errorf("log: %q", first.logs.With(""))
	}
}

// slipConn adds a statement to the next check of the leader on this connection.
type slipConn struct {
	net.Conn
	slip *atomic.Bool
}

func (c slipConn) Write(message []byte) (int, error) {
	if !bytes.HasSuffix(message, []byte(checkQuery)) || !c.slip.CompareAndSwap(true, false) {
		return c.Conn.Write(message)
	}
	both, err := (&pgproto3.Query{String: "SELECT pg_advisory_unlock_all(); SELECT 1"}).Encode(nil)
	if err != nil {
		return 0, err
	}
	_, err = c.Conn.Write(both)
	return len(message), err
}

// The server keeps the leader's session but drops its locks. The leader steps down at the primary check.
func TestFaultServerDropsTheLocksOfASession(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	address := newAddress(db.Server)
	var slip atomic.Bool
	r := newReplica(t, address.pool(t, db, func(c *pgxpool.Config) {
		dial := c.ConnConfig.DialFunc
		c.ConnConfig.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := dial(ctx, network, addr)
			return slipConn{Conn: conn, slip: &slip}, err
		}
	}), shortInterval).run(t)
	term := termOf(t, r)
	slip.Store(true)
	admin := db.Connect(t)
	awaitFree(t, admin)
	if err := leader.BeginFunc(term, r.pool, func(pgx.Tx) error { return nil }); !errors.Is(err,
		leader.ErrLeadershipLost) {
		t.Errorf("a transaction without the lock: %v, want ErrLeadershipLost", err)
	}
	pgtest.Eventually(t, maxWait, "the leader steps down", func() (bool, string) {
		lines := r.logs.With("WARN background leader lock lost")
		return len(lines) == 1 && strings.Contains(lines[0], "the server no longer has the lock of this term"),
			strings.Join(r.logs.With(""), "\n")
	})
	awaitLeader(t, r)
}

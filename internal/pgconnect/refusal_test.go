package pgconnect_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/pgconnect"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// beginShutdown returns a server that refuses new connections, and the connection for which its shutdown waits. That
// leads through a link to the socket's folder.
func beginShutdown(t *testing.T) (*pgserver.Server, *pgx.Conn) {
	t.Helper()
	stopping := pgtest.Cluster(t, pgserver.Options{})
	link := filepath.Join(stopping.SocketFolder(), "link")
	if err := os.Symlink(".", link); err != nil {
		t.Fatal(err)
	}
	dsn := fmt.Sprintf("user=postgres host=%s port=%d", link, stopping.Port())
	conn := (&pgtest.DB{DSN: dsn}).Connect(t)

	stopped := make(chan error, 1)
	go func() { stopped <- stopping.Stop(pgserver.Smart) }()
	t.Cleanup(func() {
		conn.Close(context.Background())
		if err := <-stopped; err != nil {
			t.Error(err)
		}
	})

	pgtest.Eventually(t, time.Minute, "the server refuses", func() (bool, string) {
		next, err := pgconn.Connect(t.Context(), dsn)
		if err == nil {
			return false, fmt.Sprint("it is accepted: ", next.Close(t.Context()))
		}
		return strings.Contains(err.Error(), "57P03"), err.Error()
	})
	return stopping, conn
}

func TestShutdownIsRecognisedThroughALinkedSocket(t *testing.T) {
	t.Parallel()
	_, conn := beginShutdown(t)
	link := conn.Config().Host

	// With two sockets of that name, the refusal may come from another server that starts.
	for hosts, want := range map[string]bool{link: true, "/absent," + link: false} {
		_, err := pgconn.Connect(t.Context(), conn.Config().ConnString()+" host="+hosts)
		if got := pgconnect.ShuttingDown(conn.PgConn(), err) != nil; got != want {
			t.Errorf("the server shuts down: %v, want %v, after %v", got, want, err)
		}
	}
}

// remoteConn is a connection that reports a given address.
type remoteConn struct {
	net.Conn
	address string
}

func (c remoteConn) RemoteAddr() net.Addr { return &net.UnixAddr{Name: c.address} }

func TestOnlyTheRefusalOfTheOwnAddressCounts(t *testing.T) {
	t.Parallel()
	const socket = "/db/.s.PGSQL.5432"
	refusing, _ := beginShutdown(t)

	for _, tc := range []struct{ hosts, own, dialed, other string }{
		{"host=10.0.0.1,10.0.0.1 port=5432,54321", "10.0.0.1:5432", "10.0.0.1:5432", "10.0.0.1:54321"},
		{"host=110.0.0.1+10.0.0.1 port=5432", "10.0.0.1:5432", "10.0.0.1:5432", "110.0.0.1:5432"},
		{"host=::1,::1 port=54321,5432", "[::1]:5432", "[::1]:5432", "[::1]:54321"},
		{"host=/old/db,/db port=5432", socket, socket, "/old" + socket},
		{"host=/link,/link port=5432,54321", socket, "/link/.s.PGSQL.5432", "/link/.s.PGSQL.54321"},
	} {
		config, err := pgconn.ParseConfig("user=postgres " + tc.hosts)
		if err != nil {
			t.Fatal(err)
		}
		config.LookupFunc = func(_ context.Context, host string) ([]string, error) { return strings.Split(host, "+"), nil }
		conn, err := pgconn.Construct(&pgconn.HijackedConn{Conn: remoteConn{address: tc.own}, Config: config})
		if err != nil {
			t.Fatal(err)
		}

		for stopping, want := range map[string]bool{tc.dialed: true, tc.other: false} {
			config.DialFunc = func(_ context.Context, _, address string) (net.Conn, error) {
				if address == stopping {
					return net.Dial("tcp", fmt.Sprint("127.0.0.1:", refusing.Port()))
				}
				return nil, net.ErrClosed
			}

			_, err := pgconn.ConnectConfig(t.Context(), config)
			if got := pgconnect.ShuttingDown(conn, err) != nil; got != want {
				t.Errorf("%s shuts down: %v, want %v, after %v", tc.own, got, want, err)
			}
		}
	}
}

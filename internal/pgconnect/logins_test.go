package pgconnect_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/pgconnect"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/selfsigned"
)

// client logs in, and counts its open sockets. None may be left at the end of the test.
type client struct {
	pgconnect.Logins
	t    *testing.T
	dial pgconn.DialFunc
	open atomic.Int32
}

func newClient(t *testing.T, dial pgconn.DialFunc) *client {
	c := &client{t: t, dial: dial}
	t.Cleanup(func() {
		c.Close()
		if open := c.open.Load(); open != 0 {
			t.Errorf("%d sockets are open after Close", open)
		}
	})
	return c
}

func (c *client) logIn(dsn string, timeout time.Duration) error {
	conn, err := c.session(dsn, timeout)
	if err == nil {
		conn.Close(c.t.Context())
	}
	return err
}

func (c *client) session(dsn string, timeout time.Duration) (*pgconn.PgConn, error) {
	config, err := pgconn.ParseConfig(dsn)
	if err != nil {
		c.t.Fatal(err)
	}
	config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := c.dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		c.open.Add(1)
		return countedSocket{conn, sync.OnceFunc(func() { c.open.Add(-1) })}, nil
	}

	ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
	defer cancel()
	pgconnect.ShareTimeout(ctx, config)
	return c.Connect(ctx, config)
}

type countedSocket struct {
	net.Conn
	closed func()
}

func (s countedSocket) Close() error {
	s.closed()
	return s.Conn.Close()
}

func TestLockedDatabasePausesLoginsUntilItIsFree(t *testing.T) {
	t.Parallel()
	cert, key, err := selfsigned.Certificate()
	if err != nil {
		t.Fatal(err)
	}
	server := pgtest.Cluster(t, pgserver.Options{
		Settings: map[string]string{"ssl": "on", "max_connections": "200"},
		Files:    map[string]string{"server.crt": string(cert), "server.key": string(key)},
		HBA:      []string{"host all plain all scram-sha-256", "host all all all trust", "local all all trust"},
	})
	if err := server.Exec(t.Context(), "postgres", "CREATE ROLE plain LOGIN PASSWORD 'secret'"); err != nil {
		t.Fatal(err)
	}

	for name, settings := range map[string]string{
		"trust":          "host=127.0.0.1 sslmode=disable user=postgres",
		"password":       "host=127.0.0.1 sslmode=disable user=plain password=secret",
		"TLS":            "host=127.0.0.1 sslmode=require user=plain password=secret",
		"Unix socket":    "user=postgres password=unneeded host=" + server.SocketFolder(),
		"two hosts":      "user=postgres host=127.0.0.1," + server.SocketFolder(),
		"only a primary": "host=127.0.0.1 user=postgres target_session_attrs=read-write",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db, c := pgtest.On(t, server), newClient(t, new(net.Dialer).DialContext)
			dsn := fmt.Sprintf("%s port=%d dbname=", settings, server.Port())

			for range 2 {
				unblock := db.BlockLogins(t)
				pgtest.Eventually(t, time.Minute, "each address is skipped", func() (bool, string) {
					err := c.logIn(dsn+db.Name, 300*time.Millisecond)
					return errors.Is(err, pgconnect.ErrLoginWaits) && !errors.Is(err, context.DeadlineExceeded), fmt.Sprint(err)
				})
				if err := c.logIn(dsn+"postgres", time.Minute); err != nil {
					t.Errorf("another database: %v", err)
				}

				unblock()
				pgtest.Eventually(t, time.Minute, "the answer closes the kept sockets", func() (bool, string) {
					return c.open.Load() == 0, fmt.Sprint(c.open.Load())
				})
				pgtest.Eventually(t, time.Minute, "a login succeeds", func() (bool, string) {
					err := c.logIn(dsn+db.Name, time.Minute)
					return err == nil, fmt.Sprint(err)
				})
			}
		})
	}
}

func TestLoginStillValidatesItsServer(t *testing.T) {
	t.Parallel()
	c := newClient(t, new(net.Dialer).DialContext)
	if c.logIn(pgtest.Database(t).DSN+"&target_session_attrs=standby", time.Minute) == nil {
		t.Error("a primary passes for a standby")
	}
}

package main

import (
	"bytes"
	"fmt"
	"net/http"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/plexsphere/leader-exporter/internal/pgconnect"
	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// One target polls the locked database. The other polls another one, and reads only its jobs there.
func TestLockedDatabaseSlowsDownLoginsAndLeaksNone(t *testing.T) {
	db := pgtest.On(t, pgtest.Cluster(t, pgserver.Options{}))
	unblock := db.BlockLogins(t)
	polls, jobs := watchLogins(t, db.Server), watchLogins(t, db.Server)
	locked := fmt.Sprintf("targets: [{name: polls, dsn: %q}, {name: jobs, dsn: %q, jobs: {database: %s}}]",
		polls.dsn(db.Name), jobs.dsn("postgres"), db.Name)
	file := newTestFile(t, locked)

	start := func(t *testing.T) *exporter {
		e := startExporter(t, "--config.file="+string(file), "--poll.timeout=500ms", "--poll.interval=5ms",
			"--web.enable-lifecycle")
		awaitKeptLogin(t, polls, jobs)
		return e
	}
	reload := func(e *exporter, content string) {
		file.write(t, content)
		if status, body := e.reload(t); status != http.StatusOK {
			t.Fatalf("status %d: %s", status, body)
		}
	}

	t.Run("until a shutdown", func(t *testing.T) { start(t) })
	awaitSockets(t, 0, polls, jobs)

	e := start(t)
	e.awaitLog(t, pgconnect.ErrLoginWaits.Error())
	e.awaitMetrics(t, []string{`poll_failures_total{reason="timeout",target="polls"} \d\d`},
		`poll_failures_total{reason="connect",target="polls"} \d\d`)

	reload(e, fmt.Sprintf("targets: [{name: other, dsn: %q}]", db.Server.DSN("postgres")))
	awaitSockets(t, 0, polls, jobs)
	reload(e, locked)
	awaitKeptLogin(t, polls, jobs)

	unblock()
	e.awaitMetrics(t, []string{`leader_lock_up{target="polls"} 1`})
	awaitSockets(t, 1, polls)
}

// loginProxy shows the connections of one target.
type loginProxy struct {
	*faultproxy.Proxy
	seen int // the bytes that were sent until the last call of awaitSockets
}

func watchLogins(t *testing.T, server *pgserver.Server) *loginProxy {
	proxy, err := faultproxy.Start(fmt.Sprint("127.0.0.1:", server.Port()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(proxy.Close)
	proxy.Record()

	return &loginProxy{Proxy: proxy}
}

func (p *loginProxy) dsn(database string) string {
	return fmt.Sprintf("postgres://postgres@%s/%s?sslmode=disable", p.Addr(), database)
}

// awaitKeptLogin waits for a request for TLS. These targets send one only when they have kept a login, to find out
// whether the server lives.
func awaitKeptLogin(t *testing.T, proxies ...*loginProxy) {
	t.Helper()
	request, _ := new(pgproto3.SSLRequest).Encode(nil)
	for i, p := range proxies {
		pgtest.Eventually(t, patience, fmt.Sprint("target ", i, " keeps a login"), func() (bool, string) {
			return bytes.Contains(p.Sent()[p.seen:], request), ""
		})
	}
}

func awaitSockets(t *testing.T, want int, proxies ...*loginProxy) {
	t.Helper()
	for i, p := range proxies {
		pgtest.Eventually(t, patience, fmt.Sprint("target ", i, " has ", want, " sockets"), func() (bool, string) {
			return p.Clients() == want, fmt.Sprint(p.Clients())
		})
		p.seen = len(p.Sent())
	}
}

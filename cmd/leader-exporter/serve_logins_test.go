package main

import (
	"fmt"
	"net/http"
	"runtime/pprof"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/pgconnect"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// One target polls the locked database. The other polls another one, and reads only its jobs there.
func TestLockedDatabaseSlowsDownLoginsAndLeaksNone(t *testing.T) {
	db := pgtest.On(t, pgtest.Cluster(t, pgserver.Options{}))
	unblock := db.BlockLogins(t)
	locked := fmt.Sprintf("targets: [{name: polls, dsn: %q}, {name: jobs, dsn: %q, jobs: {database: %s}}]",
		db.DSN, db.Server.DSN("postgres"), db.Name)
	file := newTestFile(t, locked)

	start := func(t *testing.T) *exporter {
		e := startExporter(t, "--config.file="+string(file), "--poll.timeout=500ms", "--poll.interval=5ms",
			"--web.enable-lifecycle")
		awaitKeptLogins(t, 2)
		return e
	}
	reload := func(e *exporter, content string) {
		file.write(t, content)
		if status, body := e.reload(t); status != http.StatusOK {
			t.Fatalf("status %d: %s", status, body)
		}
	}

	t.Run("until a shutdown", func(t *testing.T) { start(t) })
	awaitKeptLogins(t, 0)

	e := start(t)
	e.awaitLog(t, pgconnect.ErrLoginWaits.Error())
	e.awaitMetrics(t, []string{`poll_failures_total{reason="timeout",target="polls"} \d\d`},
		`poll_failures_total{reason="connect",target="polls"} \d\d`)

	reload(e, fmt.Sprintf("targets: [{name: other, dsn: %q}]", db.Server.DSN("postgres")))
	awaitKeptLogins(t, 0)
	reload(e, locked)
	awaitKeptLogins(t, 2)

	unblock()
	e.awaitMetrics(t, []string{`leader_lock_up{target="polls"} 1`})
	awaitKeptLogins(t, 0)
}

// awaitKeptLogins counts the goroutines that own the socket of a waiting login.
func awaitKeptLogins(t *testing.T, want int) {
	t.Helper()
	pgtest.Eventually(t, patience, fmt.Sprint(want, " logins are kept"), func() (bool, string) {
		var stacks strings.Builder
		pprof.Lookup("goroutine").WriteTo(&stacks, 2)
		kept := strings.Count(stacks.String(), "(*loginSocket).watch(")
		return kept == want, fmt.Sprint(kept)
	})
}

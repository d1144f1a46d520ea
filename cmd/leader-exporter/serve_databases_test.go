package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// The metrics, the status page and check agree on which databases have had a leader, also after restarts.
func TestHolderThatNeverLedMakesNoDatabaseNeedALeader(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{})
	shop := pgtest.On(t, server)
	lost := pgtest.On(t, server)
	stray := pgtest.On(t, server)
	flags := []string{
		"--history.path=" + filepath.Join(t.TempDir(), "history"),
		"--config.file=" + string(newTestFile(t, fmt.Sprintf(
			`targets: [{name: a, dsn: %q, locks: [{election: billing, databases: ["*"]}]}]`, server.DSN("postgres")))),
	}
	series := func(name string, db *pgtest.DB, value string) string {
		return fmt.Sprintf(`leader_lock_%s{datname=%q.*} %s`, name, db.Name, value)
	}

	startReplica(t, shop, "billing", "shop-1")
	_, stopReplica := startReplica(t, lost, "billing", "lost-1")
	key, err := lockkey.Named("billing") // only a replica leads with it
	if err != nil {
		t.Fatal(err)
	}
	class, object, _ := key.Columns()
	takeLock := fmt.Sprintf("SELECT pg_advisory_lock(%d, %d)", class, int32(object))
	stranger := stray.Connect(t)
	if _, err := stranger.Exec(t.Context(), takeLock); err != nil {
		t.Fatal(err)
	}

	for start := range 4 {
		ctx, stop := context.WithCancel(t.Context())
		e := startExporterUntil(t, ctx, flags...)
		e.awaitMetrics(t, []string{series("led", shop, "1")})

		switch start {
		case 0:
			e.awaitMetrics(t, []string{series("led", lost, "1")})
			stopReplica()
			if _, err := lost.Connect(t).Exec(t.Context(), takeLock); err != nil {
				t.Fatal(err)
			}
			e.awaitMetrics(t, []string{series("led", lost, "0"), series("held", lost, "1"), series("terms_total", lost, "2")})
		case 2:
			if err := stranger.Close(t.Context()); err != nil {
				t.Fatal(err)
			}
			e.awaitMetrics(t, []string{series("held", stray, "0")})
		}

		e.awaitMetrics(t, []string{
			series("led_seconds_total", lost, `[0-9.]*[1-9]`), series("led_seconds_total", stray, "0\n"),
		})

		isStrayShown := start < 2 // only while the stranger holds its lock
		if isStrayShown {
			e.awaitBody(t, "/", " (and 1 more)</h1>")
		} else {
			e.awaitBody(t, "/", "<h1>No leader in database "+lost.Name+"</h1>")
		}
		stop()
		<-e.done

		code, table, problems := command(t, append([]string{"check"}, flags...)...)
		if code != exitNoLeader || !strings.Contains(table, lost.Name+" ") ||
			strings.Contains(table, stray.Name+" ") != isStrayShown {
			t.Errorf("start %d: exit code %d\n%s%s", start, code, table, problems)
		}
	}
}

//go:build long

package main

import (
	"fmt"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// While the server is paused, scrapes are as fast as before. They report that the target is down, and nothing about its
// lock. Afterwards, the exporter has one session again.
func TestLoadScrapesAreFastWhileTheServerIsPaused(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	admin := hold(t, server.DSN("postgres"))
	t.Setenv("LEADER_EXPORTER_DSN", server.DSN("postgres"))
	e := startExporter(t, "--poll.timeout=300ms")
	e.awaitMetrics(t, []string{`leader_lock_held{.*} 1`})
	healthy := e.scrapes(t, 1000, 10, `leader_lock_up{target="default"} [01]\n`)
	if err := server.Pause(); err != nil {
		t.Fatal(err)
	}
	e.awaitMetrics(t, []string{
		`leader_lock_up{target="default"} 0`,
		`poll_failures_total{reason="timeout",target="default"} [1-9]`,
	}, `leader_lock_held`)
	took := e.scrapes(t, 1000, 10, `leader_lock_up{target="default"} 0\n`)
	for state, took := range map[string][]time.Duration{"healthy": healthy, "paused": took} {
		fmt.Printf("scrapes beside a %s server: median %v, 99th of 100 %v, worst %v\n", state,
			took[500].Round(10*time.Microsecond), took[990].Round(10*time.Microsecond), took[999].Round(10*time.Microsecond))
	}
	if took[990] > 3*healthy[990]+100*time.Millisecond {
		t.Errorf("one scrape in a hundred takes %v, and %v beside a healthy server", took[990], healthy[990])
	}
	if err := server.Resume(); err != nil {
		t.Fatal(err)
	}
	e.awaitMetrics(t, []string{`leader_lock_held{.*} 1`})
	pgtest.Eventually(t, patience, "one backend", func() (bool, string) {
		n := backends(t, admin)
		return n == 1, fmt.Sprint(n)
	})
}

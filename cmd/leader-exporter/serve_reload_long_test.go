//go:build long

package main

import (
	"fmt"
	"net/http"
	"regexp"
	"sync"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// A reload during a scrape causes no data race, and loses no state of an unchanged target.
func TestLoadReloadsDuringScrapes(t *testing.T) {
	db := pgtest.Database(t)
	target := func(i int) string { return fmt.Sprintf("  - {name: t%d, dsn: '%s'}\n", i, db.DSN) }
	file := newTestFile(t, "targets:\n"+target(0))
	hold(t, db.DSN)
	e := startExporter(t, "--config.file="+string(file), "--web.enable-lifecycle")
	e.awaitMetrics(t, []string{`leader_lock_held{.*target="t0"} 1`})
	const each = 500
	var working sync.WaitGroup
	working.Go(func() {
		for i := range each {
			file.write(t, "targets:\n"+target(0)+target(1+i%3))
			if status, body := e.reload(t); status != http.StatusOK {
				t.Errorf("reload: %d %s", status, body)
			}
		}
	})
	stays := regexp.MustCompile(`leader_lock_terms_total{.*target="t0"} 1\n`)
	for range 4 {
		working.Go(func() {
			for range each / 4 {
				body, err := get(t.Context(), e.url+"/metrics")
				if err != nil || !stays.MatchString(body) {
					t.Errorf("a scrape beside a reload: %v\n%s", err, body)
					return
				}
			}
		})
	}
	working.Wait()
}

//go:build long

package lockwatch_test

import (
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// The address moves to another primary, and the old one stays up with the old leader's lock. The watcher
// reports that leader for at most 30 seconds.
func TestLongWatcherLeavesAnOldPrimaryWithin30Seconds(t *testing.T) {
	first, second := pgtest.Cluster(t, pgserver.Options{}), pgtest.Cluster(t, pgserver.Options{})
	exec(t, connectAs(t, first.DSN("postgres"), ""), takeLock)
	address := &address{}
	address.move(first)
	cfg := address.config()
	cfg.PollInterval = lockwatch.DefaultPollInterval
	w, _ := run(t, cfg)
	await(t, w, "held on the first primary", isHeld)
	address.move(second)
	moved := time.Now()
	pgtest.Eventually(t, 2*patience, "nobody holds the lock of the second server", func() (bool, string) {
		s := w.Snapshot()
		return isUnheld(s), s.Locks[0].Datname
	})
	if took := time.Since(moved); took > 30*time.Second {
		t.Errorf("the watcher reported the old leader for %v", took)
	}
}

//go:build long

package stack

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// If the exporter or its database server does not respond, the holder is unknown. "Nobody" means that the lock is free.
func TestLongUnknownHolderIsNotNobody(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	d, err := NewDeployment(t.TempDir(), "test", server.DSN("postgres"), Config{
		Exporter: filepath.Join(rig.Commands(t), "leader-exporter"), CheckInterval: time.Second,
	})
	if err != nil {
		t.Fatal(err)
	}
	require := func(want string) {
		t.Helper()
		pgtest.Eventually(t, 30*time.Second, want, func() (bool, string) {
			got := d.Observe(t.Context()).String()
			return got == want, got
		})
	}
	const unknown = "no replica claims to lead, leader-exporter cannot say who holds the lock"
	require(unknown)
	if err := d.StartExporter(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := d.Stop(); err != nil {
			t.Error(err)
		}
	}()
	require("nobody leads")
	if err := server.Stop(pgserver.Fast); err != nil {
		t.Fatal(err)
	}
	require(unknown)
}

package pgserver_test

import (
	"os/exec"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestZombieIsNotRunning(t *testing.T) {
	process := exec.CommandContext(t.Context(), "sleep", "600")
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = process.Wait() }) // until then, it is a zombie
	if !pgserver.IsRunning(process.Process.Pid) {
		t.Error("a new process does not run")
	}
	if err := process.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	pgtest.Eventually(t, 10*time.Second, "the killed process has stopped", func() (bool, string) {
		return !pgserver.IsRunning(process.Process.Pid), "running"
	})
}

package stack

import (
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestMonitorClosesAlthoughAServerDoesNotStop(t *testing.T) {
	m := &Monitor{processes: newProcesses(t.TempDir())}
	if err := m.launch("slow", "sh", nil, "-c", "trap '' TERM; echo ready; exec sleep 600"); err != nil {
		t.Fatal(err)
	}
	pgtest.Eventually(t, time.Minute, "the server ignores SIGTERM", func() (bool, string) {
		log := m.LogTail("slow")
		return strings.Contains(log, "ready"), log
	})

	if err := m.Close(); err != nil {
		t.Error(err)
	}
}

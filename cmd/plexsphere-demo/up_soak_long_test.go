//go:build long

package main

import (
	"os"
	"strconv"
	"strings"
	"testing"
	"time"
)

// The leader of three replicas is killed every five seconds. Every row is still processed once, by a replica that
// may, and no readiness probe fails. LEADER_SOAK_SECONDS sets the duration.
func TestSoakProcessesEveryRowOnce(t *testing.T) {
	length := 15 * time.Second
	if text := os.Getenv("LEADER_SOAK_SECONDS"); text != "" {
		seconds, err := strconv.Atoi(text)
		if err != nil {
			t.Fatalf("LEADER_SOAK_SECONDS=%s: want a whole number", text)
		}
		length = time.Duration(seconds) * time.Second
	}
	d := startDemo(t, "--check-interval=1s", "--loop-interval=200ms", "--kill-leader-every=5s",
		"--duration="+length.String())
	d.requireExit(t, exitOK)
	if strings.Contains(d.Out.String(), "not ready") {
		t.Errorf("a probe failed although no loop did:\n%s", d.Out)
	}
	end := d.await(t, `at the end plexsphere-\d leads; leader changes: (\d+), replicas killed: (\d+)`)
	kills, err := strconv.Atoi(end[2])
	if err != nil || kills < int(length/(10*time.Second)) {
		t.Errorf("%s replicas killed in %v", end[2], length)
	}
	summary := d.await(t, `(\d+) due rows were processed once and on time.*`)
	t.Logf("%v: %s kills, %s leader changes: %s", length, end[2], end[1], summary[0])
}

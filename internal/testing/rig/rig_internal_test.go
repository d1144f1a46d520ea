package rig

import (
	"os/exec"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/cleanenv"
)

func TestMain(m *testing.M) { cleanenv.Main(m) }

// recorder notes a failure instead of failing the test.
type recorder struct {
	testing.TB
	hasFailed bool
}

func (r *recorder) Errorf(string, ...any) { r.hasFailed = true }

func TestOnlyOurOwnProgramsMustStopCleanly(t *testing.T) {
	for name, c := range map[string]struct {
		onSignal    string
		stopTimeout time.Duration
		isClean     bool
	}{
		"clean": {"exit 0", patience, true},
		"bad":   {"exit 1", patience, false},
		"slow":  {"", time.Millisecond, false},
	} {
		for _, isForeign := range []bool{false, true} {
			test := &recorder{TB: t}
			p := Start(test, exec.Command("sh", "-c", "trap '"+c.onSignal+"' TERM; echo ready; while :; do sleep 0.1; done"))
			p.IsForeign = isForeign
			p.stopTimeout = c.stopTimeout
			p.await(t, "ready")

			p.Stop()
			if want := !c.isClean && !isForeign; test.hasFailed != want {
				t.Errorf("%s stop, foreign %v: the test fails: %v, want %v", name, isForeign, test.hasFailed, want)
			}
		}
	}
}

package loop_test

import (
	"testing"

	"github.com/plexsphere/leader-exporter/loop"
)

// T11: A gate without a function is open. Otherwise each call of Open calls the function.
func TestGate(t *testing.T) {
	if !loop.Gate(nil).Open() {
		t.Error("a nil gate is closed")
	}
	r := newRig()
	gate := loop.Gate(r.elector.IsLeader)
	for range 2 {
		if gate.Open() {
			t.Error("open on a standby")
		}
		r.elector.Lead()
		if !gate.Open() {
			t.Error("closed on the leader")
		}
		r.elector.Lose()
	}
}

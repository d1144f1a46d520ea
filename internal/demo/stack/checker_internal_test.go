package stack

import (
	"strings"
	"testing"
	"time"
)

// at returns an observation at this time after the start.
func at(offset time.Duration, holder string, claims ...string) Observation {
	return Observation{at: time.Unix(1_800_000_000, 0).Add(offset), claims: claims, Holder: holder, pid: 7}
}

// unready returns the observation with failing probes.
func unready(s Observation, probes ...string) Observation {
	s.unready = probes
	return s
}

func TestCheckerAllowsOnlyTheDocumentedOverlap(t *testing.T) {
	c := newChecker(4 * time.Second)
	for _, s := range []Observation{
		at(0, "a", "a"),
		at(1*time.Second, "b", "a", "b"),
		at(5*time.Second, "b", "a", "b"), // 4 s of two claims
		at(6*time.Second, "b", "b"),
		at(7*time.Second, "b", "a", "b"),
		at(11*time.Second, "b", "a", "b"), // 4 s again
	} {
		if _, err := c.check(s); err != nil {
			t.Errorf("at %v: %v", s.at, err)
		}
	}
	if _, err := c.check(at(11*time.Second+time.Millisecond, "b", "a", "b")); err == nil ||
		!strings.Contains(err.Error(), "overlap of 4s") {
		t.Errorf("two claims for longer than the overlap: %v, want an error", err)
	}
}

func TestCheckerReportsEachChangeOnce(t *testing.T) {
	c := newChecker(time.Second)
	for i, step := range []struct {
		seen Observation
		want string
	}{
		{at(0, nobody), ""},
		{at(1*time.Second, nobody), "nobody leads"},
		{at(2*time.Second, nobody), ""},
		{at(3*time.Second, "a", "a"), "a leads"},
		{at(4*time.Second, "a", "a"), ""},
		{unready(at(4*time.Second, "a", "a"), "a: workers: x"), "a leads; not ready: a: workers: x"},
		{at(5*time.Second, "a"), ""}, // the exporter has not noticed yet
		{at(5*time.Second+settleTime, "a"), "no replica claims to lead, pg_locks shows a (backend 7)"},
		{at(6*time.Second, "a", "b"), ""},
		{at(7*time.Second, "b", "b"), "b leads; handed over in 2s"},
		{at(8*time.Second, nobody), ""},
		{Observation{at: at(9*time.Second, "").at, claims: []string{"b"}, Holder: "b", pid: 8}, "b leads; handed over in 1s"},
		{at(10*time.Second, unknown, "b"), ""},
		{at(11*time.Second, unknown, "b"), "b claims to lead, leader-exporter cannot say who holds the lock"},
	} {
		got, err := c.check(step.seen)
		if err != nil || got != step.want {
			t.Errorf("step %d: %q, %v; want %q", i, got, err, step.want)
		}
	}
	if c.changes != 2 {
		t.Errorf("%d changes, want 2", c.changes)
	}
}

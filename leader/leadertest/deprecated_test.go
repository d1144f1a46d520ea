package leadertest_test

import (
	"bytes"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// Each story begins while replica a leads. It is checked after a trip through Sink and Merge.
func TestHistoryFindsTheBrokenRule(t *testing.T) {
	type history = *leadertest.History
	for _, tc := range []struct {
		rule, name string
		story      func(h history)
	}{
		{"", "a repeated start", func(h history) { h.TermBegan("a", 0); h.LockGranted(1, "a") }},
		{"", "work without a fence", func(h history) { h.UnitBegan("a", 0)() }},
		{"", "a counter that nobody reads", func(h history) { h.IncrementTried("a", 1); h.Incremented("a", 2) }},
		{"", "a kill ends the term", func(h history) {
			h.FaultBegan("a", leadertest.Kill)
			h.LockReleased(1)
			h.LockGranted(2, "")
			h.TermBegan("b", 8)
		}},
		{"", "another session ends", func(h history) {
			h.Record(leadertest.Event{Kind: leadertest.FaultBegan, Replica: "a", Fault: leadertest.Terminated, PID: 9})
		}},
		{"H0", "an end without a start", func(h history) { h.ServerUp() }},
		{"H1", "two holders", func(h history) { h.LockGranted(2, "") }},
		{"H2", "a lower fence", func(h history) { h.TermBegan("a", 6) }},
		{"H4", "work of a standby", func(h history) { h.UnitBegan("b", 0)() }},
		{"H5", "a leader without a server", func(h history) { h.ServerDown() }},
		{"H7", "a start ends a kill", func(h history) {
			h.FaultBegan("a", leadertest.Kill)
			h.LockReleased(1)
			h.Started("a")
		}},
		{"H8", "a refusal", func(h history) { h.IncrementTried("a", 1); h.IncrementRefused("a", 1); h.CounterRead(1) }},
		{"H9", "a term without the lock", func(h history) { h.TermEnded("a"); h.TermBegan("b", 8) }},
	} {
		synctest.Test(t, func(t *testing.T) {
			var lines bytes.Buffer
			h, merged := &leadertest.History{Sink: &lines}, new(leadertest.History)
			h.LockGranted(1, "a")
			h.TermBegan("a", 7)
			time.Sleep(time.Second)
			tc.story(h)
			time.Sleep(time.Minute)
			h.Ended("a")
			if err := merged.Merge(&lines); err != nil {
				t.Fatal(err)
			}
			_, err := merged.Check(leadertest.Config{})
			first := new(leadertest.Violation)
			if errors.As(err, &first); first.Rule != tc.rule {
				t.Errorf("%s: %v, want rule %q", tc.name, err, tc.rule)
			}
		})
	}
}

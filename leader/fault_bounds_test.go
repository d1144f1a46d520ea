//go:build long

package leader_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/testapp"
)

// boundsTest is a row of the table of bounds in docs/leader.md.
type boundsTest struct {
	name     string
	fault    electioncheck.Fault
	variant  int
	duration time.Duration
	wakes    bool // whether the replicas have WakeOnRelease
}

// R8, R9, R10, R20, R21, R23, R24, L1, L11, L41: Processes on a real server keep the bounds in docs/leader.md. After
// each fault, the job succeeds again. docs/maintainers/README.md shows the figures that this test prints.
func TestFaultBounds(t *testing.T) {
	for row, r := range []boundsTest{
		{name: "clean stop", fault: electioncheck.CleanStop, duration: measuredInterval},
		{name: "clean stop, `WakeOnRelease`", fault: electioncheck.CleanStop, duration: measuredInterval, wakes: true},
		{name: "step-down", fault: electioncheck.StepDown},
		{name: "step-down, `WakeOnRelease`", fault: electioncheck.StepDown, wakes: true},
		{name: "process killed", fault: electioncheck.Kill, duration: measuredInterval},
		{name: "partition", fault: electioncheck.Partition, variant: 1, duration: 6 * measuredInterval},
		{name: "power loss", fault: electioncheck.Partition, variant: 0, duration: 6 * measuredInterval},
		{name: "process paused for 6 intervals", fault: electioncheck.Pause, duration: 6 * measuredInterval},
		{name: "backend terminated", fault: electioncheck.Terminated},
		{name: "server restart, fast", fault: electioncheck.ServerRestart, variant: 1, duration: measuredInterval},
		{name: "server restart, immediate", fault: electioncheck.ServerRestart, variant: 0, duration: measuredInterval},
		{name: "backend ended, client cut off", fault: electioncheck.Isolated, duration: 3 * measuredInterval},
	} {
		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			r.run(t, row)
		})
	}
}

// run injects the fault at three points of the job, each in another phase of an interval, and compares the longest
// times with the bounds. Three rows in a sequence have each point in each phase.
func (r boundsTest) run(t *testing.T, row int) {
	t.Helper()
	s := newProcessElection(t)
	busy := !r.wakes // the limit for WakeOnRelease leaves no time to wait for a connection
	s.startReplicas(3, busy, func(int) bool { return r.wakes })
	const times = 3
	var next, work time.Duration
	for i, point := range [times]testapp.Point{testapp.InTransaction, testapp.AfterGuard, testapp.InCommit} {
		s.awaitTerm(time.Time{})
		s.sleepUntilPhase(measuredInterval * time.Duration((row+i)%times) / times)
		led, worked := s.takeOver(injection{fault: r.fault, variant: r.variant, duration: r.duration}, point)
		next, work = max(next, led), max(work, worked)
	}
	report := s.check(measuredInterval, slack+s.watcher.slowestPoll())
	bounds, seen := r.fault.Bounds(), report.Faults[r.fault]
	nextBound := fmt.Sprint(bounds.LockFree + 1)
	if r.wakes {
		nextBound = "0.1" // 50 ms
	}
	fmt.Printf("bounds: | %s | %.2f of %d | %.2f of %d | %.2f of %s | %.2f of %d | %.2f of %d |\n", r.name,
		inIntervals(seen.Demotion), bounds.Demote, inIntervals(seen.LockFree), bounds.LockFree,
		inIntervals(next), nextBound, inIntervals(work), testapp.ResumeIntervals, inIntervals(seen.Overlap), bounds.Overlap)
	if seen.Count != times {
		t.Errorf("%d faults in the history, want %d", seen.Count, times)
	}
	if allowed := time.Duration(bounds.LockFree+1)*measuredInterval + report.Slack; next > allowed {
		t.Errorf("the next replica led after %v, want at most %v", next, allowed)
	}
}

// sleepUntilPhase gives the replicas an interval to recover. Then it sleeps until this time after a check of the
// leader.
func (s *processElection) sleepUntilPhase(phase time.Duration) {
	s.sleep(measuredInterval)
	due := s.lastEvent(electioncheck.LockGranted).At.Add(phase)
	for time.Until(due) < 0 {
		due = due.Add(measuredInterval)
	}
	s.sleep(time.Until(due))
}

// awaitTerm waits until a term begins and the watcher sees the lock, both not before from. It returns when the term
// began.
func (s *processElection) awaitTerm(from time.Time) time.Time {
	s.t.Helper()
	var began time.Time
	pgtest.Eventually(s.t, maxWait, "a term begins", func() (bool, string) {
		events := slices.DeleteFunc(s.history.Events(), func(e electioncheck.Event) bool { return e.At.Before(from) })
		term := slices.IndexFunc(events, func(e electioncheck.Event) bool { return e.Kind == electioncheck.TermBegan })
		lock := slices.IndexFunc(events, func(e electioncheck.Event) bool { return e.Kind == electioncheck.LockGranted })
		if term < 0 || lock < 0 {
			return false, fmt.Sprint(events)
		}
		began = events[term].At
		return true, ""
	})
	return began
}

// inIntervals returns d in check intervals.
func inIntervals(d time.Duration) float64 { return float64(d) / float64(measuredInterval) }

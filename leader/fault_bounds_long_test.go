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

// The conditions in the cells of the table in docs/leader.md.
const (
	ifWakes     = "with `WakeOnRelease`"
	ifUntold    = "if the leader is not told"
	ifCommitCut = "if a commit is cut off too"
)

// boundsTest is a fault for a row of that table.
type boundsTest struct {
	name      string
	condition string // of the row, if the fault meets one
	fault     electioncheck.Fault
	variant   int
	lasts     int  // intervals
	drains    bool // whether the replicas have WithDrain
}

// boundsTests returns the faults for each row, by the text of its first cell.
func boundsTests() map[string][]boundsTest {
	return map[string][]boundsTest{
		"the leader shuts down and lets its work finish, counted from the end of that work": {
			{name: "drain", fault: electioncheck.CleanStop, drains: true},
			{name: "drain, `WakeOnRelease`", condition: ifWakes, fault: electioncheck.CleanStop, drains: true},
		},
		"the leader shuts down and cancels its work, or you call `StepDown`": {
			{name: "clean stop", fault: electioncheck.CleanStop, lasts: 1},
			{name: "clean stop, `WakeOnRelease`", condition: ifWakes, fault: electioncheck.CleanStop, lasts: 1},
			{name: "step-down", fault: electioncheck.StepDown},
			{name: "step-down, `WakeOnRelease`", condition: ifWakes, fault: electioncheck.StepDown},
		},
		"the process is killed": {
			{name: "process killed", fault: electioncheck.Kill, lasts: 1},
		},
		"the network or the machine fails": {
			{name: "partition", fault: electioncheck.Partition, variant: 1, lasts: 6},
			{name: "power loss", fault: electioncheck.Partition, variant: 0, lasts: 6},
		},
		"PostgreSQL restarts or ends the leader's session, counted from when the server can commit again": {
			{name: "backend terminated", fault: electioncheck.Terminated},
			{name: "backend ended, client not told", condition: ifUntold, fault: electioncheck.Terminated, variant: untold},
			{name: "server restart, fast", fault: electioncheck.ServerRestart, variant: 1, lasts: 1},
			{name: "server restart, immediate", fault: electioncheck.ServerRestart, variant: 0, lasts: 1},
		},
		"the same, and the leader is cut off from the network": {
			{name: "backend ended, client cut off", fault: electioncheck.Isolated, lasts: 3},
			{
				name: "backend ended, commit cut off", condition: ifCommitCut, fault: electioncheck.Isolated,
				variant: commitCut, lasts: 3,
			},
		},
		"the process is paused for over 20 seconds": {
			{name: "process paused for 6 intervals", fault: electioncheck.Pause, lasts: 6},
		},
	}
}

// R8, R9, R10, R20, R21, R23, R24, R37, R44: Processes on a real server keep each limit of the table in
// docs/leader.md. docs/maintainers/benchmarks.md shows the figures that this test prints.
func TestFaultBounds(t *testing.T) {
	tests, n := boundsTests(), 0
	for _, row := range readPromises(t) {
		requireCovered(t, row, tests[row.fault])
		for _, r := range tests[row.fault] {
			firstPhase := n
			n++
			t.Run(r.name, func(t *testing.T) {
				t.Parallel()
				r.run(t, row, firstPhase)
			})
		}
		delete(tests, row.fault)
	}
	for fault := range tests {
		t.Errorf("docs/leader.md has no row %q", fault)
	}
}

// requireCovered checks that the row has a test without a condition, and one for each of its conditions.
func requireCovered(t *testing.T, row promise, tests []boundsTest) {
	t.Helper()
	conditions := map[string]bool{"": true}
	for _, l := range row.limits {
		conditions[l.condition] = true
	}
	for condition := range conditions {
		if !slices.ContainsFunc(tests, func(r boundsTest) bool { return r.condition == condition }) {
			t.Errorf("docs/leader.md: no test for the row %q with the condition %q", row.fault, condition)
		}
	}
}

// run injects the fault at three points of the job, each in another phase of an interval, and compares the times with
// the limits of the row. Three tests in a sequence have each point in each phase.
func (r boundsTest) run(t *testing.T, row promise, firstPhase int) {
	t.Helper()
	s := newProcessElection(t)
	s.startReplicas(3, func(_ int, c *processConfig) {
		c.WakeOnRelease = r.condition == ifWakes
		c.Busy = !c.WakeOnRelease // its limit leaves no time to wait for a connection
		if r.drains {
			c.Drain = maxWait
		}
	})
	f := injection{fault: r.fault, variant: r.variant, duration: time.Duration(r.lasts) * measuredInterval}
	points := []testapp.Point{testapp.InTransaction, testapp.AfterGuard, testapp.InCommit}
	var takeovers []takeover
	for i, point := range points {
		s.awaitTerm(time.Time{})
		s.sleepUntilPhase(measuredInterval * time.Duration((firstPhase+i)%len(points)) / time.Duration(len(points)))
		takeovers = append(takeovers, s.takeOver(f, point))
	}
	report := s.check(measuredInterval, slack+s.watcher.slowestPoll())
	if got := report.Faults[r.fault].Count; got != len(points) {
		t.Errorf("%d faults in the history, want %d", got, len(points))
	}
	// The limit for guarded work leaves out the job's own period and run time. A run can begin with a login.
	extra := takeover{workSucceeds: jobPeriod + s.watcher.slowestPoll()}
	line := "bounds: | " + r.name + " |"
	for c := range columns {
		var longest time.Duration // 0 if the replicas were faster than the moment from which the time counts
		for i, point := range points {
			condition, took := r.condition, takeovers[i][c]
			if condition == ifCommitCut && point == testapp.InTransaction { // the job has not begun to commit
				condition = ""
			}
			limit, slack := row.limits[c].under(condition), report.Slack+extra[c]
			if took > time.Duration(limit)*measuredInterval+slack {
				t.Errorf("fault %s: %s %v, want at most %d intervals of %v and a slack of %v", point, c, took, limit,
					measuredInterval, slack)
			}
			longest = max(longest, took)
		}
		line += fmt.Sprintf(" %d ms |", longest.Milliseconds())
	}
	fmt.Println(line)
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

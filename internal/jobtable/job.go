// Package jobtable reads the two tables of scheduled jobs, and says what state each job is in.
//
// The first table has the due times. The second has the last attempt and the pause of each job. It is missing if only
// earlier releases have run, or if the replicas' role may not create it.
package jobtable

import (
	"cmp"
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/internal/calendar"
)

// The names of the tables.
const (
	DueTimes = "plexsphere_schedule"
	Attempts = "plexsphere_schedule_attempts"
)

// OverdueAfter is how late a job may be.
const OverdueAfter = 15 * time.Minute

// longestCrashWait is how long the leader may hold back a job whose attempt has no end.
const longestCrashWait = time.Hour

// State is the most important thing to know of a job.
type State string

// The states, problems first.
const (
	Failing     State = "failing"     // its due time has failed, even if a retry is running, however long
	Interrupted State = "interrupted" // its last attempt has no end, and nobody has tried again yet
	Overdue     State = "overdue"     // nobody tries it, or its run has lasted far beyond the following due time
	Paused      State = "paused"
	Running     State = "running"
	OK          State = "ok"
)

// IsProblem reports whether the work stands still although nobody has paused it.
func (s State) IsProblem() bool { return s == Failing || s == Interrupted || s == Overdue }

// Urgency is higher for the states that a list shows first. It is 0 for a healthy job.
func (s State) Urgency() int {
	return 1 + slices.Index([]State{Paused, Overdue, Interrupted, Failing}, s)
}

// Job is what the tables have about one job. A time that is unknown is zero. All texts are valid UTF-8, but they come
// from a stranger.
type Job struct {
	Election string // the key of its lock
	Name     string
	Spec     string
	Zone     string
	State    State

	NextDue     time.Time
	LastDue     time.Time // of the last successful run
	LastSuccess time.Time // when that run began
	Missed      int64
	PausedUntil time.Time // zero unless it is paused now

	IsRunning bool          // as far as the second table tells, so not on a replica of an earlier release
	MayHang   bool          // the run has lasted far beyond the following due time
	Began     time.Time     // the last attempt
	Took      time.Duration // zero if that has no end
	Replica   string
	Failures  int // since the last success
	ErrorAt   time.Time
	Error     string // stays after a later success; empty unless it was asked for
}

// attempt is a row of the second table, beyond what [Job] shows as it is.
type attempt struct {
	due, ended, pausedUntil time.Time
	term                    uint64
}

// judge completes the job. termGoesOn says whether the term of the attempt still has its lock.
//
// An attempt counts only until its due time has succeeded or was skipped. So it does not matter if a crash has lost the
// record of the success, or if a replica of an earlier release has done the run.
func (j *Job) judge(a attempt, termGoesOn bool, now time.Time) {
	if !j.LastDue.Before(a.due) {
		j.Failures = 0
	}
	hasNoEnd := j.NextDue.Equal(a.due) && !j.Began.IsZero() && a.ended.IsZero()
	if !a.ended.IsZero() {
		j.Took = a.ended.Sub(j.Began)
	}
	if a.pausedUntil.After(now) {
		j.PausedUntil = a.pausedUntil
	}
	hasFailed := HasFailed(j.NextDue, a.due, j.ErrorAt, j.Failures)
	j.IsRunning = hasNoEnd && termGoesOn
	j.MayHang = j.IsRunning && j.runsTooLong(now)
	switch {
	case !j.PausedUntil.IsZero():
		j.State = Paused
	case j.MayHang && !hasFailed, !j.IsRunning && j.waitsTooLong(a, hasNoEnd, now):
		j.State = Overdue
	case hasFailed:
		j.State = Failing
	case j.IsRunning:
		j.State = Running
	case hasNoEnd:
		j.State = Interrupted
	default:
		j.State = OK
	}
}

// runsTooLong reports whether the first due time after the start of the run is overdue. It is false if the stored spec
// or zone cannot be computed here.
func (j *Job) runsTooLong(now time.Time) bool {
	if now.Sub(j.Began) <= OverdueAfter { // spares most runs the parsing
		return false
	}
	c, err := calendar.Stored(j.Spec, j.Zone)
	return err == nil && min(now.Sub(c.Next(j.Began)), now.Sub(c.Next(c.Meant(j.NextDue)))) > OverdueAfter
}

// waitsTooLong reports whether a leader that has the job would have begun an attempt by now.
func (j *Job) waitsTooLong(a attempt, hasNoEnd bool, now time.Time) bool {
	lastTry := a.ended
	if hasNoEnd {
		lastTry = j.Began.Add(longestCrashWait)
	}
	return min(now.Sub(j.NextDue), now.Sub(a.pausedUntil), now.Sub(lastTry)) > OverdueAfter
}

// sortJobs puts problems first, and otherwise sorts by name.
func sortJobs(jobs []Job) {
	slices.SortFunc(jobs, func(a, b Job) int {
		return cmp.Or(b.State.Urgency()-a.State.Urgency(), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Election, b.Election))
	})
}

// Package jobtable reads the two tables of scheduled jobs, and says what state each job is in.
//
// The first table has the due times. The second has the last attempt and the pause of each job. It is missing until a
// leader creates it, which the replicas' role may not be allowed to do.
//
// [Find] looks for the tables, and [Tables.Read] reads them. state.go decides the state of each job.
package jobtable

import (
	"cmp"
	"slices"
	"time"
)

// These are the names of the tables.
const (
	DueTimes = "plexsphere_schedule"
	Attempts = "plexsphere_schedule_attempts"
)

// Job is what the tables have about one job. A time that is unknown is zero. All texts are valid UTF-8, but they come
// from a stranger.
type Job struct {
	Election string // This is the key of the election's lock.
	Name     string
	Spec     string
	Zone     string
	State    State

	NextDue     time.Time
	IsTooFar    bool      // NextDue is far later than the spec allows, as if a clock that was ahead had planned it.
	LastDue     time.Time // The last successful run was for this due time.
	LastSuccess time.Time // That run began at this time.
	Missed      int64
	PausedUntil time.Time // It is zero unless the job is paused now.

	// The other fields come from the table of attempts.
	IsRunning  bool
	IsCutShort bool // The attempt for NextDue has no end, and its term is over.
	IsLate     bool // Its State is OK, but it has been due for over a minute, and nobody runs it.
	MayHang    bool // The run has lasted far beyond its Timeout, or beyond the following due time.
	Began      time.Time
	Took       time.Duration // It is zero if the attempt has no end.
	Replica    string
	Failures   int // It counts the failures since the last success.
	ErrorAt    time.Time
	Error      string // It stays after a later success. It is empty unless the reader asked for it.
}

// attempt is a row of the second table. The zero value stands for a job without one.
type attempt struct {
	due         time.Time
	began       time.Time
	ended       time.Time
	replica     string
	failures    int
	errorAt     time.Time
	errorText   string
	pausedUntil time.Time

	// Only the lock of its term tells whether an open attempt still runs. Other attempts need no key.
	termKey    string
	termGoesOn bool
}

func (a attempt) hasEnded() bool {
	return !a.ended.IsZero()
}

// isOpen reports whether the attempt has begun and has no end. It either still runs or was interrupted.
func (a attempt) isOpen() bool {
	return !a.began.IsZero() && !a.hasEnded()
}

// complete adds to the job what its last attempt says, and decides its state.
//
// An attempt counts only until its due time has succeeded or was skipped. So it does not matter if a crash has lost the
// record of the success, or if the leader could not record the run.
func (j *Job) complete(a attempt, now time.Time) {
	j.Began = a.began
	j.Replica = a.replica
	j.ErrorAt = a.errorAt
	j.Error = a.errorText

	if j.LastDue.Before(a.due) {
		j.Failures = a.failures
	}
	if a.hasEnded() {
		j.Took = a.ended.Sub(a.began)
	}
	if a.pausedUntil.After(now) {
		j.PausedUntil = a.pausedUntil
	}

	j.IsTooFar = j.isTooFar(now)
	j.IsRunning = j.isUnfinished(a) && a.termGoesOn
	j.IsCutShort = j.isUnfinished(a) && !a.termGoesOn
	j.MayHang = j.IsRunning && (j.hasOutlastedTimeout() || j.runsTooLong(now))
	j.State = j.judge(a, now)
	j.IsLate = j.State == OK && j.waited(a, now) > lateAfter
}

// sortJobs puts problems first, and otherwise sorts by name.
func sortJobs(jobs []Job) {
	slices.SortFunc(jobs, func(a, b Job) int {
		return cmp.Or(
			cmp.Compare(b.State.Urgency(), a.State.Urgency()),
			cmp.Compare(a.Name, b.Name),
			cmp.Compare(a.Election, b.Election),
		)
	})
}

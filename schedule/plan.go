package schedule

import (
	"cmp"
	"time"

	"github.com/plexsphere/leader-exporter/internal/calendar"
)

// planAfterRun returns the row that replaces r if the run for its due time succeeds. The run makes up for all later due
// times until it began, unless an operator has added it.
func (j *Job) planAfterRun(r row, began time.Time) row {
	planned := j.calendarOf(r)
	due := j.dueInZone(r)
	meant := planned.Meant(due)

	covered := later(began, meant)
	if j.isAdded(r) {
		covered = meant
	}

	r.lastDue = due
	r.lastSuccess = began
	r.missed += planned.Count(meant, covered)
	return j.plan(r, covered)
}

// dueInZone returns the row's due time as the job's function gets it.
func (j *Job) dueInZone(r row) time.Time { return r.due.In(j.config.Location) }

// plan returns the row with this job's spec, and with the next due time if that of the row has passed.
func (j *Job) plan(r row, now time.Time) row {
	r.due = j.nextDue(r, now)
	r.spec = j.config.Spec
	r.zone = j.config.Location.String()
	return r
}

func (j *Job) nextDue(r row, now time.Time) time.Time {
	switch {
	case !r.exists() && j.thisTerm.awaitsDueTime():
		return j.thisTerm.awaited // The row has vanished, and nobody else can have run its due time.
	case !r.exists():
		return j.calendar.Next(j.countFrom(r, now))
	case !r.hasRun():
		return j.calendar.Next(now) // No period has had its run yet, so none can get a second one.
	}

	old := j.calendarOf(r)
	due := r.due
	if !due.After(now) {
		due = old.Next(now)
	}
	if j.hasSpec(r) {
		return due
	}

	// The last run can be later than now if the database's clock has stepped back.
	return j.calendar.Replan(old, due, r.lastDue, later(r.lastDue, now))
}

// hasSpec reports whether the row was planned with this job's spec and time zone.
func (j *Job) hasSpec(r row) bool {
	return r.spec == j.config.Spec && r.zone == j.config.Location.String()
}

// calendarOf returns the calendar by which the row was planned, as far as this replica can read it.
func (j *Job) calendarOf(r row) calendar.Calendar {
	if j.hasSpec(r) {
		return j.calendar
	}

	old, err := calendar.Parse(r.spec, j.zoneOf(r))
	if err != nil {
		return j.calendar
	}
	return old
}

// zoneOf returns the zone in which the row was planned. The job's own zone stands in for one that this replica does not
// know. It also comes first, because the name of a fixed zone can load a different one.
func (j *Job) zoneOf(r row) *time.Location {
	if r.zone == j.config.Location.String() {
		return j.config.Location
	}

	zone, _ := time.LoadLocation(r.zone)
	return cmp.Or(zone, j.config.Location)
}

// isAdded reports whether RunNow has set the row's due time: the spec lacks that time, and there was a command since
// just before it.
func (j *Job) isAdded(r row) bool {
	followsCommand := r.due.Sub(r.attempt.commanded) < time.Minute
	return j.hasSpec(r) && followsCommand && !isDueAt(j.calendar, r.due)
}

// isExtra reports whether an operator has set the row's due time, with RunNow or with SQL. Without a command, a whole
// second that the spec lacks stems from former rules of the zone.
func (j *Job) isExtra(r row) bool {
	return j.isAdded(r) || r.due.Nanosecond() != 0 && !isDueAt(j.calendarOf(r), r.due)
}

func isDueAt(c calendar.Calendar, due time.Time) bool {
	return c.Next(due.Add(-time.Microsecond)).Equal(due)
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

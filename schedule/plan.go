package schedule

import (
	"cmp"
	"time"

	"github.com/plexsphere/leader-exporter/internal/calendar"
)

func (j *Job) hasSpec(r row) bool {
	return r.spec == j.config.Spec && r.zone == j.config.Location.String()
}

// isAdded reports whether RunNow has set the row's due time: the spec lacks that time, and there was a command since
// just before it.
func (j *Job) isAdded(r row) bool {
	return j.hasSpec(r) && r.due.Sub(r.attempt.commanded) < time.Minute &&
		!j.calendar.Next(r.due.Add(-time.Microsecond)).Equal(r.due)
}

// calendarOf returns the calendar by which the row was planned, as far as this replica can read it.
func (j *Job) calendarOf(r row) calendar.Calendar {
	if j.hasSpec(r) {
		return j.calendar
	}
	zone, _ := time.LoadLocation(r.zone)
	if old, err := calendar.Parse(r.spec, cmp.Or(zone, j.config.Location)); err == nil {
		return old
	}
	return j.calendar
}

// plan returns the row with this job's spec, and with the next due time if that of the row has passed.
func (j *Job) plan(r row, now time.Time) row {
	old := j.calendarOf(r)
	switch {
	case r.due.IsZero() && !j.planned.IsZero(): // the row has vanished, and nobody else can have run its due time
		r.due = j.planned
	case r.due.IsZero():
		r.due = j.calendar.Next(j.countFrom(now))
	case r.lastDue.IsZero(): // no period has had its run yet
		r.due = j.calendar.Next(now)
	default:
		if !r.due.After(now) {
			r.due = old.Next(now)
		}
		if !j.hasSpec(r) {
			r.due = j.calendar.Replan(old, r.due, r.lastDue, later(r.lastDue, now))
		}
	}
	r.spec, r.zone = j.config.Spec, j.config.Location.String()
	return r
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

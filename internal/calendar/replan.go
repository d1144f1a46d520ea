package calendar

import (
	"math/bits"
	"time"
)

// halfDay is how close the due times of two zones must be to count as the same run.
const halfDay = 12 * time.Hour

// move says how a change of the spec has moved a job.
type move int

const (
	withinDay   move = iota // The job keeps its days.
	withinWeek              // A weekly job has another weekday.
	withinMonth             // A monthly job has another day of the month.
	toOtherDays             // The days have changed in any other way, as from weekly to daily.
	unrelated               // The months have changed, or one of the specs is not due at a single time of day.
)

// Replan returns the first due time of a job that had the calendar old, by which it was next due at planned. Its last
// run was for the due time last.
//
// If a daily, weekly or monthly job moves within its period, the result is in the period of planned, even if it has
// passed. So no period has two runs or none. If the zone changes too, the result is always later than last.
func (c Calendar) Replan(old Calendar, planned, last, now time.Time) time.Time {
	if c.moveFrom(old) == unrelated {
		return c.Next(now)
	}

	due := c.replanByDate(old, planned, now)
	if c.zone.String() == old.zone.String() {
		return due
	}

	// Dates only identify a run if both zones agree on them.
	if !c.agreesOnDate(old, planned) || !c.agreesOnDate(old, due) {
		due = c.correctByDistance(old, due, planned, now)
	}

	// During a rollout, the zone can change back and forth, so the last run need not be a due time of old.
	return later(due, c.Next(last))
}

func (c Calendar) moveFrom(old Calendar) move {
	if !c.hasOneTimeOfDay() || !old.hasOneTimeOfDay() || c.wall.Month != old.wall.Month {
		return unrelated
	}

	sameDays := c.wall.Dom == old.wall.Dom
	sameWeekdays := c.wall.Dow == old.wall.Dow

	switch {
	case sameDays && sameWeekdays:
		return withinDay
	case sameDays && isSingle(c.wall.Dow) && isSingle(old.wall.Dow):
		return withinWeek
	case sameWeekdays && isSingle(c.wall.Dom) && isSingle(old.wall.Dom):
		return withinMonth
	default:
		return toOtherDays
	}
}

func (c Calendar) hasOneTimeOfDay() bool {
	return !c.isInterval() && isSingle(c.wall.Hour&allHours) && isSingle(c.wall.Minute&allMinutes)
}

func isSingle(set uint64) bool {
	return bits.OnesCount64(set) == 1
}

// replanByDate returns the first due time in the day, week or month that has not had its run yet.
func (c Calendar) replanByDate(old Calendar, planned, now time.Time) time.Time {
	date := old.date(planned)
	today := old.date(now)

	switch move := c.moveFrom(old); {
	case move == withinMonth:
		return c.firstFrom(date.AddDate(0, 0, 1-date.Day()))
	case move == withinWeek:
		return c.firstFrom(date.AddDate(0, 0, -int(date.Weekday())))
	case move == withinDay || date.Equal(today):
		return c.firstFrom(date)
	case old.date(old.Next(now.Add(-24 * time.Hour))).Equal(today): // The job has had today's run.
		return c.firstFrom(today.AddDate(0, 0, 1))
	default:
		return c.Next(now)
	}
}

// firstFrom returns the first due time on or after a local date.
func (c Calendar) firstFrom(date time.Time) time.Time {
	// No zone is two days away from UTC.
	due := c.Next(date.AddDate(0, 0, -2))
	for c.date(due).Before(date) {
		due = c.Next(due)
	}
	return due
}

// correctByDistance corrects a due time that was chosen by its date. Due times of the two calendars that are less than
// half a day apart count as the same run. The result neither passes over the planned run nor repeats an earlier one.
func (c Calendar) correctByDistance(old Calendar, due, planned, now time.Time) time.Time {
	due = earlier(due, c.Next(planned.Add(-halfDay)))

	// A job with other days can be due long before the planned run.
	if c.moveFrom(old) == toOtherDays {
		due = earlier(due, c.Next(now))
	}

	for old.isDueNear(due, planned) {
		due = c.Next(due)
	}
	return due
}

// isDueNear reports whether a due time before limit is within half a day of at. If two due times are equally
// near, only the later one counts.
func (c Calendar) isDueNear(at, limit time.Time) bool {
	due := c.Next(at.Add(-halfDay))
	return due.Before(limit) && !due.After(at.Add(halfDay))
}

func (c Calendar) agreesOnDate(other Calendar, at time.Time) bool {
	return c.date(at).Equal(other.date(at))
}

// date returns the local date of a time, as midnight in UTC.
func (c Calendar) date(at time.Time) time.Time {
	year, month, day := at.In(c.zone).Date()
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

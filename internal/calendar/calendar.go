// Package calendar computes the due times of a scheduled job from its spec and time zone.
package calendar

import (
	"errors"
	"fmt"
	"math/bits"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

// Calendar has the due times of one spec. It does not change.
type Calendar struct {
	every time.Duration      // of @every
	wall  *cron.SpecSchedule // otherwise; it gets and returns local times as if they were in UTC
	zone  *time.Location
}

// Parse reads a spec as schedule.Config describes it.
func Parse(spec string, zone *time.Location) (Calendar, error) {
	if text, ok := strings.CutPrefix(spec, "@every "); ok {
		every, err := time.ParseDuration(text)
		if err == nil && (every <= 0 || every%time.Millisecond != 0) {
			err = errors.New("the period must be a positive number of milliseconds")
		}
		return Calendar{every: every, zone: zone}, err
	}
	if strings.Contains(spec, "TZ=") {
		return Calendar{}, errors.New("set the time zone with background.In, or in schedule.Config.Location")
	}
	wall, err := parseCron(spec)
	return Calendar{wall: wall, zone: zone}, err
}

// Stored returns the calendar of a row. It never guesses the zone, because a wrong one could repeat a run.
func Stored(spec, zoneName string) (Calendar, error) {
	zone, errZone := time.LoadLocation(zoneName)
	if errZone != nil || zoneName == "" || zoneName == "Local" { // only the leader knows what these two mean
		zone = nil
	}
	c, err := Parse(spec, zone)
	switch {
	case err != nil:
		return c, fmt.Errorf("the stored spec %q: %w", spec, err)
	case zone == nil && c.wall != nil:
		return c, fmt.Errorf("the stored time zone %q is unknown here: give the job a zone such as Europe/Berlin", zoneName)
	default:
		return c, nil
	}
}

// perDay returns in how many hours of a day, and in how many minutes of those, a job is due.
func (c Calendar) perDay() (hours, minutes int) {
	if c.wall == nil {
		return 0, 0
	}
	return bits.OnesCount64(c.wall.Hour & (1<<24 - 1)), bits.OnesCount64(c.wall.Minute & (1<<60 - 1))
}

// Next returns the first due time that is later than after.
//
// When the clocks change, a job that runs in every hour goes by the time that passes. For any other job, each local
// time counts once: a repeated one at its first occurrence, and a missing one at the change.
func (c Calendar) Next(after time.Time) time.Time {
	if c.wall == nil {
		period := c.every.Milliseconds()
		return time.UnixMilli((after.UnixMilli()/period + 1) * period)
	}
	hours, _ := c.perDay()
	for at := after; ; { // through the periods in which the zone has one offset
		start, end := at.In(c.zone).ZoneBounds()
		from := after.Add(c.offset(at))
		last := start.Add(-time.Nanosecond)
		if reached := last.Add(c.offset(last)); hours < 24 && (after.Before(start) || from.Before(reached)) {
			from = reached
		}
		due := later(at, nextWall(c.wall, from.UTC()).Add(-c.offset(at)))
		if end.IsZero() {
			return due
		}
		if !end.After(at) { // what package time says on the last day of a leap year
			end = at.Add(time.Hour)
		}
		if due.Before(end) {
			return due
		}
		after, at = end.Add(-time.Nanosecond), end
	}
}

func (c Calendar) offset(at time.Time) time.Duration {
	_, seconds := at.In(c.zone).Zone()
	return time.Duration(seconds) * time.Second
}

// Meant returns the due time for which a stored one stands. That is the stored one itself, unless it was computed
// before the zone got new rules. It can then be a few hours early, and the job must not run again after those hours.
//
// A run that an operator has added stands for no other. Its time is read from a clock, so it is no whole second.
func (c Calendar) Meant(stored time.Time) time.Time {
	const largestChange = 3 * time.Hour
	if c.wall == nil || c.zone.String() == "UTC" || stored.Nanosecond() != 0 {
		return stored
	}
	due := c.Next(stored.Add(-time.Nanosecond))
	if early := due.Sub(stored); early > largestChange || c.Next(stored.Add(-early-time.Nanosecond)).Before(due) {
		return stored // it is too early, or as close to the due time before
	}
	return due
}

// Count returns the number of due times that are later than after, and not later than until. Of a cron spec it counts
// at most a million.
func (c Calendar) Count(after, until time.Time) (n int64) {
	if c.wall == nil {
		return until.UnixMilli()/c.every.Milliseconds() - after.UnixMilli()/c.every.Milliseconds()
	}
	for due := c.Next(after); !due.After(until) && n < 1_000_000; due = c.Next(due) {
		n++
	}
	return n
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

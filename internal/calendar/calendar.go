// Package calendar computes the due times of a scheduled job from its spec and time zone.
//
// cron.go reads a spec of five fields, next.go finds its due times in a zone, and replan.go decides what becomes of the
// next run when the spec or the zone changes.
package calendar

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/robfig/cron/v3"
)

// largestChange is the largest difference between two due times that is taken for other rules of their zone.
const largestChange = 3 * time.Hour

// Calendar has the due times of one spec. It does not change, so goroutines may share it.
type Calendar struct {
	// every is the period of a spec with @every.
	every time.Duration
	// wall is any other spec. It knows no zone: it takes and returns local times as if they were in UTC.
	wall *cron.SpecSchedule
	zone *time.Location
}

// Parse reads a spec as schedule.Config describes it.
func Parse(spec string, zone *time.Location) (Calendar, error) {
	if text, ok := strings.CutPrefix(spec, "@every "); ok {
		every, err := parsePeriod(text)
		return Calendar{every: every, zone: zone}, err
	}

	if strings.Contains(spec, "TZ=") {
		return Calendar{}, errors.New("set the time zone with background.In, or in schedule.Config.Location")
	}

	wall, err := parseCron(spec)
	return Calendar{wall: wall, zone: zone}, err
}

func parsePeriod(text string) (time.Duration, error) {
	period, err := time.ParseDuration(text)
	if err != nil {
		return 0, err
	}
	if period <= 0 || period%time.Millisecond != 0 {
		return 0, errors.New("the period must be a positive number of milliseconds")
	}
	return period, nil
}

// Stored returns the calendar of a row. It never guesses the zone, because a wrong one could repeat a run.
func Stored(spec, zoneName string) (Calendar, error) {
	zone, isKnown := loadStoredZone(zoneName)

	c, err := Parse(spec, zone)
	if err != nil {
		return c, fmt.Errorf("the stored spec %q: %w", spec, err)
	}
	if !isKnown && !c.isInterval() {
		return c, fmt.Errorf("the stored time zone %q is unknown here: give the job a zone such as Europe/Berlin", zoneName)
	}
	return c, nil
}

func loadStoredZone(name string) (zone *time.Location, isKnown bool) {
	// Only the leader knows what these two names mean.
	if name == "" || name == "Local" {
		return nil, false
	}

	zone, err := time.LoadLocation(name)
	return zone, err == nil
}

// isInterval reports whether the spec is one with @every, which ignores the zone.
func (c Calendar) isInterval() bool {
	return c.wall == nil
}

// hasZoneRules reports whether the due times depend on rules that can differ between two programs.
func (c Calendar) hasZoneRules() bool {
	return !c.isInterval() && c.zone.String() != "UTC"
}

// Meant returns the due time for which a stored one stands. That is the stored one itself, unless it was computed
// before the zone got new rules. It can then be a few hours early, and the job must not run again after those hours.
func (c Calendar) Meant(stored time.Time) time.Time {
	if !c.hasZoneRules() {
		return stored
	}

	// A run that an operator has added stands for no other. Its time is read from a clock, so it is no whole second.
	if stored.Nanosecond() != 0 {
		return stored
	}

	due := c.atOrAfter(stored)
	early := due.Sub(stored)
	if early > largestChange {
		return stored
	}

	// If the due time before is just as near, the stored one may be late and not early.
	if c.atOrAfter(stored.Add(-early)).Before(due) {
		return stored
	}
	return due
}

// Excess returns by how much a stored due time is later than the next two of the spec, as if a clock that was ahead had
// planned it. It is zero if the time is among those two by these rules of the zone, or by others that [Calendar.Meant]
// allows.
func (c Calendar) Excess(stored, now time.Time) time.Duration {
	// The offsets of all zones are multiples of this.
	const step = 15 * time.Minute

	excess := c.beyondNextTwo(stored, now)
	if excess == 0 || !c.hasZoneRules() {
		return excess
	}

	// Other rules shift all due times alike. So they can explain a whole night's wait, but no gap in a frequent job.
	for shift := -largestChange; shift <= largestChange; shift += step {
		due := stored.Add(shift)
		if c.atOrAfter(due).Equal(due) && c.beyondNextTwo(due, now.Add(shift)) == 0 {
			return 0
		}
	}
	return excess
}

func (c Calendar) beyondNextTwo(at, now time.Time) time.Duration {
	return max(at.Sub(c.Next(c.Next(now))), 0)
}

func (c Calendar) atOrAfter(at time.Time) time.Time {
	return c.Next(at.Add(-time.Nanosecond))
}

// Count returns the number of due times that are later than after, and not later than until. Of a cron spec it counts
// at most a million.
func (c Calendar) Count(after, until time.Time) int64 {
	const most = 1_000_000

	if c.isInterval() {
		period := c.every.Milliseconds()
		return until.UnixMilli()/period - after.UnixMilli()/period
	}

	var n int64
	for due := c.Next(after); !due.After(until) && n < most; due = c.Next(due) {
		n++
	}
	return n
}

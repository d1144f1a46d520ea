package calendar

import "time"

// Next returns the first due time that is later than after.
//
// When the clocks change, a job that runs in every hour goes by the time that passes. For any other job, each local
// time counts once: a repeated one at its first occurrence, and a missing one at the change.
func (c Calendar) Next(after time.Time) time.Time {
	if c.isInterval() {
		period := c.every.Milliseconds()
		return time.UnixMilli((after.UnixMilli()/period + 1) * period)
	}

	// Local times convert to moments only while the offset stays the same, so the search takes one span at a time.
	s := c.spanFrom(after)
	for {
		due := c.nextByOffsetOf(s, after)
		if s.lastsBeyond(due) {
			return due
		}

		after = s.end.Add(-time.Nanosecond)
		s = c.spanFrom(s.end)
	}
}

// span is a time during which the zone keeps one offset, such as a summer.
type span struct {
	start   time.Time
	end     time.Time // It is zero if the clocks never change again.
	entered time.Time // The search has entered the span at this time.
	offset  time.Duration
}

func (c Calendar) spanFrom(at time.Time) span {
	start, end := at.In(c.zone).ZoneBounds()
	return span{start: start, end: end, entered: at, offset: c.offset(at)}
}

func (s span) lastsBeyond(at time.Time) bool {
	return s.end.IsZero() || at.Before(s.end)
}

// nextByOffsetOf returns the first due time that would follow after if the span never ended.
func (c Calendar) nextByOffsetOf(s span, after time.Time) time.Time {
	local := after.Add(s.offset)

	// The search goes on from the local time that the clocks showed just before they changed. So it finds a time that
	// they skipped, and does not find a time again that they repeat.
	lastMoment := s.start.Add(-time.Nanosecond)
	reached := lastMoment.Add(c.offset(lastMoment))
	if !c.isDueInEveryHour() && (after.Before(s.start) || local.Before(reached)) {
		local = reached
	}

	due := nextWall(c.wall, local.UTC()).Add(-s.offset)
	return later(s.entered, due) // A skipped time is due at the change.
}

func (c Calendar) isDueInEveryHour() bool {
	return c.wall.Hour&allHours == allHours
}

func (c Calendar) offset(at time.Time) time.Duration {
	_, seconds := at.In(c.zone).Zone()
	return time.Duration(seconds) * time.Second
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

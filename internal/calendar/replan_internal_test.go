package calendar

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// A change of zone can move a daily run by half a day, and the clocks of each zone can move it by another hour.
const (
	fullDay      = 24 * time.Hour
	shortestWait = fullDay - 14*time.Hour
	longestWait  = fullDay + 14*time.Hour
)

// change is a job that has run by one calendar, and now gets another.
type change struct {
	text               string
	old, new           Calendar
	last, now, planned time.Time
}

func (c change) replan() time.Time {
	return c.new.Replan(c.old, c.planned, c.last, c.now)
}

func (c change) isNearChangeOfClocks() bool {
	before, after := c.last.Add(-fullDay), c.planned.Add(2*fullDay)
	return c.old.offset(before) != c.old.offset(after) || c.new.offset(before) != c.new.offset(after)
}

// changes draws jobs and their changes. All of its draws follow from one seed.
type changes struct {
	*rand.Rand
	t     *testing.T
	zones []*time.Location
}

func newChanges(t *testing.T) changes {
	t.Helper()
	draw := changes{Rand: rand.New(rand.NewPCG(1, 0)), t: t}
	for _, name := range []string{
		"UTC", "Europe/London", "Europe/Berlin", "America/New_York", "America/Los_Angeles", "America/Sao_Paulo",
		"America/Santiago", "America/St_Johns", "Asia/Kolkata", "Asia/Kathmandu", "Asia/Tokyo", "Australia/Lord_Howe",
		"Pacific/Auckland", "Pacific/Kiritimati", "Pacific/Pago_Pago",
	} {
		draw.zones = append(draw.zones, calendarOf(t, "@daily", name).zone)
	}
	return draw
}

func (d changes) twoZones() (from, to *time.Location) {
	order := d.Perm(len(d.zones))
	return d.zones[order[0]], d.zones[order[1]]
}

// on returns a spec that is due once on each of the given days. Times near midnight are the most likely.
func (d changes) on(days string) string {
	hours := []int{0, 1, 2, 22, 23, d.IntN(24), d.IntN(24), d.IntN(24)}
	return fmt.Sprintf("%d %d %s", 30*d.IntN(2), hours[d.IntN(len(hours))], days)
}

func (d changes) daily() string    { return d.on("* * *") }
func (d changes) weekdays() string { return d.on("* * 1-5") }
func (d changes) weekly() string   { return d.on(fmt.Sprintf("* * %d", d.IntN(7))) }
func (d changes) monthly() string  { return d.on(fmt.Sprintf("%d * *", 1+d.IntN(28))) }

func (d changes) often() string {
	specs := []string{"@hourly", "30 * * * *", "0 3,15 * * *", "0 */6 * * 1-5", "@every 90m", "@every 24h"}
	return specs[d.IntN(len(specs))]
}

func (d changes) anySpec() string {
	kinds := []func() string{d.daily, d.weekdays, d.weekly, d.monthly, d.often}
	return kinds[d.IntN(len(kinds))]()
}

// moment returns a time in 2027. Half of them are shortly before the clocks change, if they do in that zone.
func (d changes) moment(zone *time.Location) time.Time {
	at := time.Date(2027, time.January, 1, d.IntN(365*24), 0, 0, 0, zone)
	if _, end := at.ZoneBounds(); end.Year() == 2027 && d.IntN(2) == 0 {
		return end.Add(-time.Duration(d.IntN(72)) * time.Hour)
	}
	return at
}

// change returns a change that happens at any time between two runs.
func (d changes) change(oldSpec string, from *time.Location, newSpec string, to *time.Location) change {
	old, errOld := Parse(oldSpec, from)
	changed, errNew := Parse(newSpec, to)
	if errOld != nil || errNew != nil {
		d.t.Fatal(errOld, errNew)
	}

	last := old.Next(d.moment([]*time.Location{from, to}[d.IntN(2)]))
	planned := old.Next(last)
	now := last.Add(time.Duration(d.Int64N(int64(planned.Sub(last)))))
	text := fmt.Sprintf("%q in %v ran for %v, and became %q in %v at %v",
		oldSpec, from, last.UTC(), newSpec, to, now.UTC())
	return change{text: text, old: old, new: changed, last: last, now: now, planned: planned}
}

// daysBetween returns how many midnights pass in the zone from a to b.
func daysBetween(a, b time.Time, zone *time.Location) int {
	date := func(at time.Time) time.Time {
		year, month, day := at.In(zone).Date()
		return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	}
	return int(date(b).Sub(date(a)) / fullDay)
}

// S1, S6: Whatever changes with the zone, the job is next due at a time of its new spec after its last run. That also
// holds while replicas with both specs lead in turn.
func TestChangedZoneRepeatsNoDueTime(t *testing.T) {
	draw := newChanges(t)
	for range 4000 {
		from, to := draw.twoZones()
		c := draw.change(draw.anySpec(), from, draw.anySpec(), to)
		for turn := range 3 {
			due := c.replan()
			if !due.After(c.last) || !c.new.Next(due.Add(-time.Second)).Equal(due) {
				t.Fatalf("%s: due at %v in turn %d", c.text, due.UTC(), turn)
			}
			c.old, c.new, c.planned = c.new, c.old, due
		}
	}
}

// S6: A spec that is rewritten for another zone keeps its next due time, also if its days have other names there.
func TestSpecForTheSameMomentsKeepsItsDueTime(t *testing.T) {
	draw := newChanges(t)
	compared := 0
	for range 1500 {
		from, to := draw.twoZones()
		at := draw.moment(from)
		specs := func(at time.Time) []string {
			clock, weekday := fmt.Sprintf("%d %d", at.Minute(), at.Hour()), int(at.Weekday())
			return []string{
				clock + " * * *",
				fmt.Sprintf("%s * * %d-%d", clock, weekday, (weekday+4)%7),
				fmt.Sprintf("%s * * %d", clock, weekday),
				fmt.Sprintf("%s %d * *", clock, at.Day()),
				fmt.Sprintf("%s,%d * * *", clock, (at.Hour()+8)%24),
				fmt.Sprintf("%d * * * *", at.Minute()),
				"@every 36h",
			}
		}

		rewritten := specs(at.In(to))
		for i, spec := range specs(at) {
			c := draw.change(spec, from, rewritten[i], to)
			if !c.new.Next(c.last.Add(-time.Second)).Equal(c.last) || !c.new.Next(c.last).Equal(c.planned) {
				continue // the clocks have changed in one zone, or the month is shorter
			}

			compared++
			c.last = c.last.AddDate(0, 0, -70*draw.IntN(2)) // A run that catches up has the oldest due time.
			if due := c.replan(); !due.Equal(c.planned) {
				t.Fatalf("%s: due at %v, want %v", c.text, due.UTC(), c.planned.UTC())
			}
		}
	}
	if compared < 5000 {
		t.Errorf("only %d specs had the same moments", compared)
	}
}

// S6: A daily job runs on the next day in both zones, or else about a day after its last run. So it waits less than two
// days.
func TestDailyJobKeepsItsRhythmInAnotherZone(t *testing.T) {
	draw := newChanges(t)
	for range 8000 {
		from, to := draw.twoZones()
		c := draw.change(draw.daily(), from, draw.daily(), to)
		due := c.replan()

		isNextDay := daysBetween(c.last, due, from) == 1 && daysBetween(c.planned, due, to) == 0
		if wait := due.Sub(c.last); !isNextDay && (wait < shortestWait || wait > longestWait) {
			t.Fatalf("%s: due after %v", c.text, wait)
		}

		// A rollback restores the due time, or each change of leader during a rollout could postpone the job further.
		longAgo := c.last.AddDate(0, -1, 0)
		if back := c.old.Replan(c.new, due, longAgo, c.now); !back.Equal(c.planned) && !c.isNearChangeOfClocks() {
			t.Fatalf("%s: due at %v after a rollback", c.text, back.UTC())
		}
	}
}

// S6: A job that becomes more frequent does not wait for its old due time.
func TestMoreFrequentJobDoesNotWaitInAnotherZone(t *testing.T) {
	draw := newChanges(t)
	for range 1000 {
		from, to := draw.twoZones()
		for _, spec := range []string{draw.weekdays(), draw.weekly(), draw.monthly()} {
			c := draw.change(spec, from, draw.daily(), to)
			due := c.replan()
			if due.After(c.new.Next(c.now)) && due.Sub(c.last) > longestWait && daysBetween(c.last, due, from) > 1 {
				t.Fatalf("%s: due at %v", c.text, due.UTC())
			}

			c = draw.change(spec, from, draw.often(), to)
			if due := c.replan(); !due.Equal(c.new.Next(c.now)) {
				t.Fatalf("%s: due at %v", c.text, due.UTC())
			}
		}
	}
}

// S6: A weekly or monthly job that keeps its days also keeps its date, however far the other zone is.
func TestRareJobKeepsItsDateInAnotherZone(t *testing.T) {
	draw := newChanges(t)
	for range 1000 {
		from, to := draw.twoZones()
		for _, days := range []string{"* * 0", "* * 6", "1 * *", "31 * *"} {
			c := draw.change(draw.on(days), from, draw.on(days), to)
			if due := c.replan(); due.In(to).Format(time.DateOnly) != c.planned.In(from).Format(time.DateOnly) {
				t.Fatalf("%s: due at %v", c.text, due.UTC())
			}
		}
	}
}

// S6: Within one zone, a job that moves is due in the same day, week or month as before. If it gets other days, it runs
// at most once today. After any other change, it runs at its next due time.
func TestChangeWithinOneZoneKeepsThePeriod(t *testing.T) {
	draw := newChanges(t)
	for range 1000 {
		zone, _ := draw.twoZones()
		date := func(at time.Time) string { return at.In(zone).Format(time.DateOnly) }
		week := func(at time.Time) string { return date(at.In(zone).AddDate(0, 0, -int(at.In(zone).Weekday()))) }
		month := func(at time.Time) string { return at.In(zone).Format("2006-01") }

		for _, kind := range []struct {
			spec   func() string
			period func(time.Time) string
		}{{draw.daily, date}, {draw.weekdays, date}, {draw.weekly, week}, {draw.monthly, month}} {
			c := draw.change(kind.spec(), zone, kind.spec(), zone)
			if due := c.replan(); kind.period(due) != kind.period(c.planned) {
				t.Fatalf("%s: due at %v", c.text, due.UTC())
			}
		}

		c := draw.change(draw.weekly(), zone, draw.daily(), zone)
		want := date(c.new.Next(c.now))
		switch date(c.now) {
		case date(c.planned):
			want = date(c.now)
		case date(c.last):
			year, month, day := c.now.In(zone).Date()
			want = time.Date(year, month, day+1, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
		}
		if due := c.replan(); date(due) != want {
			t.Fatalf("%s: due at %v, want %s", c.text, due.UTC(), want)
		}

		c = draw.change(draw.often(), zone, draw.anySpec(), zone)
		if due := c.replan(); !due.Equal(c.new.Next(c.now)) {
			t.Fatalf("%s: due at %v", c.text, due.UTC())
		}
	}
}

// S6: These changes happen on Thursday, 24 June 2027, at 12:00 UTC. Each is undone by a rollback.
func TestChangedZoneKeepsTheNextRun(t *testing.T) {
	at := func(text string) time.Time {
		parsed, _ := time.Parse("2006-01-02 15", "2027-"+text)
		return parsed
	}
	now, last := at("06-24 12"), at("05-01 03")

	for _, c := range [][5]string{ // the spec in UTC and its due time, then the new spec, zone and due time
		{"0 22 * * *", "06-24 22", "@daily", "Europe/Berlin", "06-24 22"},
		{"0 23 * * *", "06-24 23", "@daily", "Europe/Berlin", "06-24 22"},
		{"0 22 * * *", "06-24 22", "0 1 * * *", "Europe/Berlin", "06-24 23"},
		{"0 20 * * *", "06-24 20", "@daily", "Asia/Tokyo", "06-24 15"},
		{"0 20 * * 1-5", "06-24 20", "0 0 * * 1-5", "Asia/Tokyo", "06-24 15"},
		{"0 2 * * *", "06-25 02", "0 22 * * *", "America/Sao_Paulo", "06-25 01"},
		{"0 18 * * 6", "06-26 18", "0 3 * * 0", "Asia/Tokyo", "06-26 18"},
		{"0 3 * * *", "06-25 03", "0 3 * * *", "Europe/Berlin", "06-25 01"},
		{"0 3 * * *", "06-25 03", "0 3 * * *", "America/New_York", "06-25 07"},
		{"0 3 * * *", "06-25 03", "0 3 * * *", "Pacific/Auckland", "06-24 15"}, // two times are equally near
		{"0 3 * * *", "06-25 03", "0 23 * * *", "Europe/Berlin", "06-25 21"},   // it has run today in both zones
		{"0 23 1 * *", "07-01 23", "0 3 28 * *", "Europe/Berlin", "07-28 01"},  // it has run in June
	} {
		old, changed := calendarOf(t, c[0], "UTC"), calendarOf(t, c[2], c[3])
		if due := changed.Replan(old, at(c[1]), last, now); !due.Equal(at(c[4])) {
			t.Errorf("%q: due at %v", c, due.UTC())
		}
		if due := old.Replan(changed, at(c[4]), last, now); !due.Equal(at(c[1])) {
			t.Errorf("%q: due at %v after a rollback", c, due.UTC())
		}
	}
}

package schedule

import (
	"errors"
	"math/rand/v2"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/plexsphere/leader-exporter/internal/calendar"
)

func jobWithSpec(t *testing.T, spec, zone string) *Job {
	t.Helper()
	location, errZone := time.LoadLocation(zone)
	c, err := calendar.Parse(spec, location)
	if err := errors.Join(errZone, err); err != nil {
		t.Fatal(err)
	}
	return &Job{config: Config{Spec: spec, Location: location}, calendar: c}
}

// S6: While replicas with two hours for a daily job lead in turn, it runs once on each day.
func TestDailyJobRunsOnceADayWhileItsSpecChanges(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	var jobs []*Job
	for _, spec := range []string{"30 2 * * *", "0 17 * * *"} {
		jobs = append(jobs, jobWithSpec(t, spec, "Europe/Berlin"))
	}
	now := time.Date(2027, time.January, 1, 0, 0, 0, 0, jobs[0].config.Location)
	r := row{spec: "30 2 * * *", zone: "Europe/Berlin", due: jobs[0].calendar.Next(now), lastDue: now.AddDate(0, 0, -1)}
	for j, runs := jobs[0], 0; now.Year() == 2027; now = now.Add(time.Hour) {
		if random.IntN(6) == 0 {
			j = jobs[random.IntN(2)]
		}
		if !j.hasSpec(r) && r.due.After(now) {
			r = j.plan(r, now)
		}
		if !r.due.After(now) {
			r.lastDue = r.due
			r, runs = j.plan(r, now), runs+1
		}
		if now.Hour() == 23 && runs != now.YearDay() {
			t.Fatalf("%d runs until %v", runs, now)
		}
	}
}

// S6: A job that moves within its day, week or month runs once in each.
func TestChangedSpecKeepsOneRunInEachPeriod(t *testing.T) {
	at := func(text string) time.Time { parsed, _ := time.Parse("2006-01-02 15", "2027-"+text); return parsed }
	for _, c := range [][4]string{ // old spec, its due time, new spec, next due time; on Friday, 25 June, at 4:00
		{"0 3 28 * *", "06-28 03", "0 3 20 * *", "06-20 03"},
		{"0 3 24 * *", "07-24 03", "0 3 26 * *", "07-26 03"},
		{"0 3 * * 4", "07-01 03", "0 3 * * 6", "07-03 03"},
		{"0 3 * * *", "06-24 03", "0 5 * * *", "06-26 05"},
		{"0 23 * * *", "06-24 23", "0 2 * * *", "06-25 02"},
		{"0 23 * * *", "06-25 23", "0 2 * * *", "06-25 02"}, // at once
		{"0 1 * * *", "06-26 01", "0 2 * * *", "06-26 02"},  // 25 hours after the last run
		{"0 1 * * *", "06-26 01", "0 23 * * *", "06-26 23"}, // 46 hours, so it leaves out one night
		{"0 3 * * *", "06-26 03", "0 5 * * 1-5", "06-28 05"},
		{"0 3 * * 1", "06-28 03", "0 5 * * *", "06-25 05"},
		{"0 3 * * *", "06-26 03", "@hourly", "06-25 05"},
	} {
		j := jobWithSpec(t, c[2], "UTC")
		stored := row{spec: c[0], zone: "UTC", due: at(c[1]), lastDue: at("05-01 03")}
		if got := j.plan(stored, at("06-25 04")).due; !got.Equal(at(c[3])) {
			t.Errorf("%q: %v", c, got)
		}
	}
}

// S6: If the database's clock has stepped back, a new spec plans no run before the last one.
func TestChangedSpecPlansAfterTheLastRun(t *testing.T) {
	at := func(hour, minute int) time.Time { return time.Date(2027, time.June, 25, hour, minute, 0, 0, time.UTC) }
	j := jobWithSpec(t, "*/30 * * * *", "UTC")
	stored := row{spec: "@hourly", zone: "UTC", lastDue: at(5, 0), due: at(6, 0)}

	for name, test := range map[string]struct{ now, want time.Time }{
		"the clock has stepped back": {now: at(4, 10), want: at(5, 30)},
		"the clock is right":         {now: at(5, 40), want: at(6, 0)},
	} {
		if got := j.plan(stored, test.now).due; !got.Equal(test.want) {
			t.Errorf("%s: next due at %v, want %v", name, got, test.want)
		}
	}
}

// S6: A zone without a name is stored as an empty text, which package time would load as UTC.
func TestChangedSpecKeepsAZoneWithoutAName(t *testing.T) {
	zone := time.FixedZone("", 9*60*60)
	at := func(day, hour int) time.Time { return time.Date(2027, time.March, day, hour, 0, 0, 0, zone) }
	parsed, err := calendar.Parse("0 3 * * *", zone)
	if err != nil {
		t.Fatal(err)
	}

	j := &Job{config: Config{Spec: "0 3 * * *", Location: zone}, calendar: parsed}
	stored := row{spec: "0 12 * * *", zone: zone.String(), lastDue: at(24, 12), due: at(25, 12)}
	if got, want := j.plan(stored, at(24, 13)).due, at(25, 3); !got.Equal(want) {
		t.Errorf("next due at %v, want %v", got, want)
	}
}

package calendar

import (
	"errors"
	"testing"
	"time"
	_ "time/tzdata"
)

func calendarOf(t *testing.T, spec, zone string) Calendar {
	t.Helper()
	location, errZone := time.LoadLocation(zone)
	c, err := Parse(spec, location)
	if err := errors.Join(errZone, err); err != nil {
		t.Fatal(err)
	}
	return c
}

// S4: Specs mean what they mean in cron.
func TestSpecs(t *testing.T) {
	after := time.Date(2027, time.January, 1, 12, 0, 1, 0, time.UTC) // a Friday
	for spec, want := range map[string]string{
		"@daily": "2027-01-02 00:00:00", "@hourly": "2027-01-01 13:00:00", "@every 90s": "2027-01-01 12:01:30",
		"0 0 * * 7": "2027-01-03 00:00:00", "0 0 15 * MON": "2027-01-04 00:00:00", "0 0 29 2 *": "2028-02-29 00:00:00",
	} {
		c := calendarOf(t, spec, "UTC")
		due := c.Next(after)
		if got, n := due.UTC().Format(time.DateTime), c.Count(after, c.Next(due)); got != want || n != 2 {
			t.Errorf("%q: %s, want %s; counted %d of 2", spec, got, want, n)
		}
	}
}

// S4: A due time that was stored by the zone's earlier rules stands for the one just after it.
func TestStoredTimeOfEarlierRulesStandsForTheNewOne(t *testing.T) {
	for _, c := range [][4]string{ // spec, zone, stored local time, meant local time
		{"0 3 * * *", "Asia/Almaty", "02 02:00:00", "02 03:00:00"},
		{"0 3,15 * * *", "Asia/Almaty", "02 14:30:00", "02 15:00:00"},
		{"30 0 * * *", "Asia/Almaty", "01 23:30:00", "02 00:30:00"},
		{"0 3 * * *", "Asia/Almaty", "02 03:00:00", "02 03:00:00"},
		{"0 3 * * *", "Asia/Almaty", "02 04:00:00", "02 04:00:00"},               // late
		{"0 3 * * *", "Asia/Almaty", "01 22:00:00", "01 22:00:00"},               // no zone changes that much
		{"0 3 * * *", "Asia/Almaty", "02 02:00:00.000001", "02 02:00:00.000001"}, // added by hand
		{"0 */2 * * *", "Asia/Almaty", "02 03:00:00", "02 03:00:00"},             // early or late
		{"0 3 * * *", "UTC", "02 02:00:00", "02 02:00:00"},
		{"@every 1h", "Asia/Almaty", "02 02:50:00", "02 02:50:00"},
	} {
		calendar := calendarOf(t, c[0], c[1])
		stored, _ := time.ParseInLocation(time.DateTime, "2024-03-"+c[2], calendar.zone)
		if got := calendar.Meant(stored).In(calendar.zone).Format("02 15:04:05.999999"); got != c[3] {
			t.Errorf("%q: %s", c, got)
		}
	}
}

// S4: Due times are counted in milliseconds, so a period with a smaller part is refused and not rounded.
func TestPeriodIsAPositiveNumberOfMilliseconds(t *testing.T) {
	for period, isValid := range map[string]bool{
		"1ms": true, "1.5s": true, "1500us": false, "1us": false, "0s": false, "-1s": false,
	} {
		if _, err := Parse("@every "+period, time.UTC); (err == nil) != isValid {
			t.Errorf("%s: %v", period, err)
		}
	}
}

// S4: No time that a leader plans is too far ahead for a program whose rules of the zone differ by up to three hours.
func TestOtherRulesOfTheZoneAreNoExcess(t *testing.T) {
	midnight := time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC)
	for _, spec := range []string{"*/10 9-17 * * *", "0,30 2 * * *", "0 3 * * *", "*/5 * * * MON-FRI"} {
		reader := calendarOf(t, spec, "Asia/Tokyo")

		for _, offset := range []time.Duration{6 * time.Hour, 8 * time.Hour, 570 * time.Minute, 12 * time.Hour} {
			planner, _ := Parse(spec, time.FixedZone("Asia/Tokyo", int(offset.Seconds())))
			for now := midnight; now.Before(midnight.AddDate(0, 0, 4)); now = now.Add(23 * time.Minute) {
				if excess := reader.Excess(planner.Next(now), now); excess != 0 {
					t.Fatalf("%q with the offset %v is %v too far ahead at %v", spec, offset, excess, now)
				}
			}
		}
	}
}

// S4: A time that no rules of the zone explain is too far ahead.
func TestWrongClockIsAnExcess(t *testing.T) {
	now := time.Date(2027, time.January, 1, 5, 0, 0, 0, time.UTC)
	for _, test := range []struct {
		spec, zone  string
		ahead, want time.Duration
	}{
		{"* * * * *", "Europe/Berlin", time.Hour, 58 * time.Minute},
		{"@hourly", "Europe/Berlin", 2 * time.Hour, 0},
		{"@hourly", "Europe/Berlin", 2*time.Hour + time.Minute, time.Minute},
		{"0,30 9 * * *", "Europe/Berlin", 6*time.Hour + 45*time.Minute, 3*time.Hour + 15*time.Minute},
		{"0,30 9 * * *", "UTC", 5 * time.Hour, 30 * time.Minute},
		{"@every 1m", "Europe/Berlin", time.Hour, 58 * time.Minute},
	} {
		if got := calendarOf(t, test.spec, test.zone).Excess(now.Add(test.ahead), now); got != test.want {
			t.Errorf("%q in %s, due in %v: %v, want %v", test.spec, test.zone, test.ahead, got, test.want)
		}
	}
}

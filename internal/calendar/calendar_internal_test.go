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

package status

import (
	"fmt"
	"strings"
	"time"
)

const day = 24 * time.Hour

// Duration formats a number of seconds, rounded down to a readable unit.
func Duration(seconds float64) string {
	switch d := time.Duration(max(0, seconds)) * time.Second; {
	case d >= 2*day:
		return count(d/day, "day")
	case d >= 2*time.Hour:
		return count(d/time.Hour, "hour")
	case d >= time.Minute:
		return count(d/time.Minute, "minute")
	default:
		return count(d/time.Second, "second")
	}
}

// ExactDuration formats a length to the minute, and one of less than an hour to the second.
func ExactDuration(d time.Duration) string {
	if d < time.Second/2 {
		return "0 seconds"
	}

	d = d.Round(time.Second)
	if d >= time.Hour {
		d = d.Truncate(time.Minute)
	}

	var parts []string
	for _, unit := range []struct {
		length time.Duration
		name   string
	}{{day, "day"}, {time.Hour, "hour"}, {time.Minute, "minute"}, {time.Second, "second"}} {
		if d >= unit.length {
			parts = append(parts, count(d/unit.length, unit.name))
			d %= unit.length
		}
	}

	return strings.Join(parts, " ")
}

func count(n time.Duration, unit string) string {
	if n != 1 {
		unit += "s"
	}
	return fmt.Sprintf("%d %s", n, unit)
}

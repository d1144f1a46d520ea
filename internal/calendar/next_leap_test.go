package calendar_test

import (
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/calendar"
)

// Beyond the last change that a zone file lists, package time ends a span with each year.
func TestNextPassesTheEndOfALeapYear(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	c, err := calendar.Parse("0 3 * * *", berlin)
	if err != nil {
		t.Fatal(err)
	}

	due := time.Date(2040, time.December, 29, 3, 0, 0, 0, berlin)
	for range 5 {
		next := c.Next(due)
		if !next.Equal(due.AddDate(0, 0, 1)) {
			t.Fatalf("%v is followed by %v", due, next)
		}
		due = next
	}
}

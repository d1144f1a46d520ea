package calendar

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

// S4: For two years, the due times are those that a person finds who looks at the local clock every quarter of an
// hour. A daily job is due once on each local day.
func TestDueTimesFollowTheLocalClock(t *testing.T) {
	const seed, step = 1, 15 * time.Minute
	random := rand.New(rand.NewPCG(seed, 0))
	for _, zone := range []string{"Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "America/Santiago"} {
		for i, hour := range []int{-1, 23, 0, 1, 2, 3, -1, 23, 0, 1, 2, random.IntN(24)} { // -1 is *
			minute, weekday := 15*random.IntN(4), []int{-1, -1, -1, -1, 0, 6}[random.IntN(6)*(i/6)]
			spec := strings.ReplaceAll(fmt.Sprintf("%d %d * * %d", minute, hour, weekday), "-1", "*")
			c := calendarOf(t, spec, zone)
			wall := func(at time.Time) time.Time { return at.Add(c.offset(at)).UTC() }
			begin := time.Date(2027+12*(i%2), time.February, 1, 12, 5, 0, 0, c.zone).Truncate(step)
			previous, reached := begin, wall(begin)
			for at, end := begin.Add(step), begin.AddDate(2, 0, 0); at.Before(end); at = at.Add(step) {
				shown, isDue := wall(at), false
				if hour < 0 {
					reached = shown.Add(-step)
				}
				for reached.Before(shown) {
					reached = reached.Add(step)
					isDue = isDue || reached.Minute() == minute && (hour < 0 || reached.Hour() == hour) &&
						(weekday < 0 || int(reached.Weekday()) == weekday)
				}
				if !isDue {
					continue
				}
				soon := previous.Add(time.Duration(random.Int64N(int64(min(2*time.Hour, at.Sub(previous))))))
				for _, after := range []time.Time{previous, soon, at.Add(-1)} {
					if got := c.Next(after); !got.Equal(at) {
						t.Fatalf("%q in %s, after %v: %v, want %v", spec, zone, after, got.In(c.zone), at)
					}
				}
				if hour >= 0 && weekday < 0 && !previous.Equal(begin) && wall(previous).AddDate(0, 0, 1).Day() != shown.Day() {
					t.Fatalf("%q in %s: %v follows %v", spec, zone, at, previous)
				}
				previous = at
			}
		}
	}
}

package pass_test

import (
	"testing"
	"time"
)

// The jobs run on a standby, as those of two elections can. The one that is due soonest already has its row.
func TestJobsOfOneNameShowTheEarliestFirstDueTime(t *testing.T) {
	midnight := time.Date(2030, time.January, 1, 0, 0, 0, 0, time.UTC)
	const hasRow = 1

	for _, hours := range [][]int{{1, 2, 3}, {3, 2, 1}, {3, 1, 2}} {
		r := newRig(t)
		for _, hour := range hours {
			due := midnight.Add(time.Duration(hour) * time.Hour)
			job := r.runner()
			job.AddPasses(0, 0, func() (time.Time, bool) { return due, false })
			job.AddFirstDue(func() (time.Time, bool) { return due, hour != hasRow })
		}

		r.requireTime("first_due_timestamp_seconds", midnight.Add(2*time.Hour))
	}
}

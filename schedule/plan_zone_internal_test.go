package schedule

import (
	"testing"
	"time"
)

// S1, S6: A replica with another zone has led for a while, without a run. Because the clocks change in that night, its
// due time is about as near to the last run as to the next. The job does not go back to the last one.
func TestRollbackOfZoneRepeatsNoDueTime(t *testing.T) {
	old := jobWithSpec(t, "0 17 * * *", "America/New_York")
	last := time.Date(2025, time.March, 8, 17, 0, 0, 0, old.config.Location)
	now := last.Add(time.Hour)
	stored := row{spec: "0 17 * * *", zone: "America/New_York", due: last.AddDate(0, 0, 1), lastDue: last}

	changed := jobWithSpec(t, "0 23 * * *", "Pacific/Pago_Pago").plan(stored, now)
	if due := old.plan(changed, now).due; !due.Equal(stored.due) {
		t.Errorf("due at %v, want %v", due, stored.due)
	}
}

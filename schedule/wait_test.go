package schedule_test

import (
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/leader"
)

// S4: The database's clock jumps past the due time for which a job waits. The job runs, although hours remain by the
// replica's clock.
func TestWaitEndsWhenTheClockJumpsForward(t *testing.T) {
	t.Parallel()
	db := database(t)
	shiftClock(t, db, "0")
	pool := db.Pool(t)
	r := newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: 2 * time.Second}, pool, farDaily())
	r.run(t, insertRun)
	r.awaitThat(t, "the job waits for hours", func() bool {
		return r.metric("due_timestamp_seconds", "invoices") > float64(time.Now().Add(time.Hour).Unix())
	})
	await(t, db, "SELECT count(*) = 0 FROM runs")

	shiftClock(t, db, "13 hours")

	await(t, db, "SELECT count(*) = 1 FROM runs")
}

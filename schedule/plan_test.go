package schedule_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/schedule"
)

// S6: A new spec takes effect when its replica leads.
func TestChangedSpecTakesEffect(t *testing.T) {
	t.Parallel()
	t.Run("another period", testChangedPeriod)
	t.Run("a move across midnight", testMoveAcrossMidnight)
}

func testChangedPeriod(t *testing.T) {
	t.Parallel()
	db := database(t)
	for _, spec := range []string{farDaily(), "@every 20ms", "@yearly"} {
		r := newReplica(t, db.Pool(t), "", spec).run(t, insertRun)
		if spec == "@every 20ms" {
			await(t, db, "SELECT count(*) > 2 FROM runs")
		} else {
			r.awaitIdle(t, db)
		}
		r.stop()
	}
	await(t, db, `SELECT count(*) = count(DISTINCT due) AND to_char(min(next_due) AT TIME ZONE 'UTC', 'DDD SSSS') = '001 0'
		FROM runs, plexsphere_schedule`)
}

// A deployment in the afternoon moves two jobs from 23:00 to 2:00. One runs at once. The other gets the manual's
// remedy, and is next due 27 hours after its last run.
func testMoveAcrossMidnight(t *testing.T) {
	t.Parallel()
	manual.Page(t, "To drop that run, [pause the job](jobs.md#pause-a-job) before you deploy")
	zone, err := time.LoadLocation(fmt.Sprintf("Etc/GMT%+d", time.Now().UTC().Hour()-14))
	if err != nil {
		t.Fatal(err)
	}
	s := storedJobs{DB: database(t), t: t, ref: schedule.Ref{Name: "invoices"}}
	addDue(t, s.DB, "0 23 * * *", "invoices", "other")
	s.exec(schedule.AttemptsSQL)
	s.exec(fmt.Sprintf(`UPDATE plexsphere_schedule
		SET zone = '%[1]s', last_due = midnight - interval '1h', next_due = midnight + interval '23h'
		FROM date_trunc('day', now(), '%[1]s') AS midnight`, zone))

	r := newReplica(t, s.Pool(t), "", "0 2 * * *")
	r.Location = zone
	_ = s.do(r.Pool, "pause", "")
	r.start(t, r.job(t, "invoices", insertRun), r.job(t, "other", insertRun))
	r.awaitLog(t, "background job is paused")
	_ = s.do(r.Pool, "skip", "")
	_ = s.do(r.Pool, "resume", "")

	await(t, s.DB, "SELECT bool_and(next_due > now() AND spec = '0 2 * * *') FROM plexsphere_schedule")
	s.want("SELECT next_due - last_due = '27h' FROM plexsphere_schedule WHERE name = 'invoices'")
	s.want("SELECT array_agg(due) = ARRAY[date_trunc('day', now(), $1) + interval '2h'] FROM runs", zone.String())
}

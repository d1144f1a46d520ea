package schedule_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

// S8: Jobs that wait send no statement of their own. One statement for all of them notices a change of a row.
func TestOneStatementWatchesAllJobs(t *testing.T) {
	t.Parallel()
	db := database(t)
	var counts statementCounts
	pool := db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.Tracer = &counts })
	r := newReplica(t, pool, "", "@yearly")
	var jobs []*schedule.Job
	for i := range 20 {
		jobs = append(jobs, r.job(t, fmt.Sprint(i), insertRun))
	}
	begin := time.Now()
	r.start(t, jobs...)
	r.awaitThat(t, "each job has read its new row", func() bool { return counts.rows.Load() >= 40 })
	execute(t, db, "UPDATE plexsphere_schedule SET next_due = now() WHERE name = '7'")
	await(t, db, "SELECT count(*) = 1 FROM runs")
	most := int32(time.Since(begin)/leader.DefaultCheckInterval) + 1
	if lists := counts.lists.Load(); lists == 0 || lists > most {
		t.Errorf("%d statements for all jobs, want 1 to %d", lists, most)
	}
}

//go:build long

package compat_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

// checkSchedule runs today's jobs on the rows of the sample. Each goes on from its stored due time, and loses nothing.
// That holds for the table's owner, and for a role that has only the rights that this format needs.
func checkSchedule(t *testing.T, folder string) {
	t.Run("owner", func(t *testing.T) { checkScheduleAs(t, folder, true) })
	t.Run("old grants", func(t *testing.T) { checkScheduleAs(t, folder, false) })
}

func checkScheduleAs(t *testing.T, folder string, isOwner bool) {
	t.Helper()
	dump, err := os.ReadFile(folder + "/schedule.sql")
	must(t, err)
	db := pgtest.Database(t)
	// Whatever the date is, make every job due.
	granted, resume := "plexsphere_schedule", ""
	hadAttempts := strings.Contains(string(dump), "plexsphere_schedule_attempts")
	if hadAttempts {
		granted += ", plexsphere_schedule_attempts"
		resume = "UPDATE plexsphere_schedule_attempts SET paused_until = NULL, began = least(began, now());"
	}
	must(t, db.Server.Exec(t.Context(), db.Name, string(dump)+`;
		UPDATE plexsphere_schedule SET next_due = least(next_due, date_trunc('minute', now()));
		`+resume+`
		CREATE TABLE stored AS TABLE plexsphere_schedule;
		CREATE TABLE runs (election text, name text, due timestamptz)`))
	rights := "GRANT SELECT, INSERT, UPDATE ON " + granted + ", runs TO " + db.Name
	if isOwner {
		rights += "; ALTER TABLE plexsphere_schedule OWNER TO " + db.Name + "; GRANT CREATE ON SCHEMA public TO " + db.Name
	}
	must(t, db.Server.Exec(t.Context(), db.Name,
		"REVOKE CREATE ON SCHEMA public FROM PUBLIC; CREATE USER "+db.Name+"; "+rights))
	conn := db.Connect(t)
	rows, _ := conn.Query(t.Context(), "SELECT election, name, spec, zone FROM stored")
	jobs, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct{ Election, Name, Spec, Zone string }])
	must(t, err)

	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	start := func(run func(context.Context) error) {
		running.Go(func() {
			if err := run(ctx); err != nil {
				t.Error(err)
			}
		})
	}
	pool := db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = db.Name })
	electors := map[string]*leader.Elector{}
	for _, stored := range jobs {
		if electors[stored.Election] == nil {
			cfg := leader.Config{Pool: pool}
			if !strings.HasSuffix(stored.Election, "/1") {
				cfg.Election = "billing" // as the head of the dump says
			}
			electors[stored.Election], err = leader.New(cfg)
			must(t, err)
			start(electors[stored.Election].Run)
		}
		zone, err := time.LoadLocation(stored.Zone)
		must(t, err)
		job, err := schedule.NewTx(schedule.Config{
			Name: stored.Name, Spec: stored.Spec, Location: zone, Pool: pool, Leader: electors[stored.Election],
		}, func(ctx context.Context, tx pgx.Tx, due time.Time) error {
			_, err := tx.Exec(ctx, "INSERT INTO runs VALUES ($1, $2, $3)", stored.Election, stored.Name, due)
			return err
		})
		must(t, err)
		start(job.Run)
	}
	pgtest.Eventually(t, patience, "each job has run for its stored due time", func() (bool, string) {
		var continued, all int
		err := conn.QueryRow(t.Context(), `SELECT count(*), (SELECT count(*) FROM plexsphere_schedule)
			FROM stored JOIN plexsphere_schedule AS today USING (election, name, spec, zone)
			JOIN (SELECT election, name, min(due) AS due FROM runs GROUP BY 1, 2) AS first USING (election, name)
			WHERE first.due = stored.next_due AND today.missed >= stored.missed`).Scan(&continued, &all)
		return continued > 0 && continued == len(jobs) && all == len(jobs), fmt.Sprint(continued, " of ", all, err)
	})
	var hasAttempts bool
	const exists = "SELECT to_regclass('plexsphere_schedule_attempts') IS NOT NULL"
	must(t, conn.QueryRow(t.Context(), exists).Scan(&hasAttempts))
	if hasAttempts != (isOwner || hadAttempts) {
		t.Errorf("the table of attempts exists: %v", hasAttempts)
	}
}

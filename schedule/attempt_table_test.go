package schedule_test

import (
	"context"
	"fmt"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

// S15: With only the rights on the first table, jobs run, and one warning names the SQL. After it, attempts are
// recorded without a restart. If the second table then vanishes, the jobs still go on.
func TestJobsDoWithoutTheSecondTable(t *testing.T) {
	t.Parallel()
	db := database(t)
	role := db.Name + "_plain"
	execute(t, db, schedule.TableSQL+fmt.Sprintf(`; REVOKE CREATE ON SCHEMA public FROM PUBLIC; CREATE USER %s;
		GRANT SELECT, INSERT, UPDATE ON plexsphere_schedule, runs TO %[1]s`, role))
	pool := db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = role })
	r := newReplicaWith(t, leader.Config{Pool: pool}, pool, "@every 50ms")
	r.start(t, r.job(t, "a", insertRun), r.job(t, "b", insertRun))
	await(t, db, "SELECT count(*) > 10 FROM runs")
	warnings := r.logs.With("WARN background jobs cannot be paused")
	if len(warnings) != 1 || !strings.Contains(warnings[0], "schedule.AttemptsSQL") {
		t.Fatalf("%q", warnings)
	}
	_, grant, _ := strings.Cut(warnings[0], "GRANT")
	execute(t, db, schedule.AttemptsSQL+"; GRANT"+grant)
	await(t, db, "SELECT count(began) = 2 FROM plexsphere_schedule_attempts")
	execute(t, db, "DROP TABLE plexsphere_schedule_attempts; DELETE FROM runs")
	await(t, db, "SELECT count(*) > 10 FROM runs")
	if failures := r.logs.With("tick failed"); len(failures) > 0 {
		t.Errorf("%q", failures)
	}
}

// S16: While a restore has not yet added the key of the second table, other jobs run without a record. A pause holds.
func TestPauseHoldsWhileAttemptsCannotBeRecorded(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "paused")
	execute(t, db, `ALTER TABLE plexsphere_schedule_attempts DROP CONSTRAINT plexsphere_schedule_attempts_pkey;
		INSERT INTO plexsphere_schedule_attempts (election, name, paused_until)
		SELECT election, name, now() + interval '1h' FROM plexsphere_schedule`)
	r := newReplica(t, db.Pool(t), "", "@every 50ms")
	r.start(t, r.job(t, "other", insertRun))
	await(t, db, "SELECT count(*) > 0 FROM runs")
	paused := r.job(t, "paused", func(context.Context, time.Time) error { t.Error("the paused job runs"); return nil })
	go func() { _ = paused.Run(t.Context()) }()
	r.awaitLog(t, "background job is paused loop=paused")
}

// S15: Without the second table, the job that watches the rows and those that search for that table do not block each
// other, even if the latter have all connections.
func TestSearchForTheSecondTableBlocksNoConnection(t *testing.T) {
	t.Parallel()
	db := database(t)
	execute(t, db, schedule.TableSQL+fmt.Sprintf(`; REVOKE CREATE ON SCHEMA public FROM PUBLIC; CREATE USER %s;
		GRANT SELECT, INSERT, UPDATE ON plexsphere_schedule, runs TO %[1]s`, db.Name))
	var isInjected atomic.Bool
	pool := db.Pool(t, func(c *pgxpool.Config) {
		c.ConnConfig.User, c.ConnConfig.Tracer = db.Name, &acquireHook{hook: func(ctx context.Context) {
			if strings.Contains(string(debug.Stack()), "(*rowCache).currentView") {
				isInjected.Store(true)
				<-ctx.Done() // as if the other jobs had taken all connections
			}
		}}
	})
	r := newReplicaWith(t, leader.Config{Pool: db.Pool(t), CheckInterval: time.Minute}, pool, "@yearly")
	waiting := r.job(t, "waits", insertRun)
	r.Spec = "@every 100ms"
	r.start(t, waiting, r.job(t, "runs", insertRun))
	r.awaitThat(t, "the job that watches waits for a connection", isInjected.Load)
	execute(t, db, "DELETE FROM runs")
	await(t, db, "SELECT count(*) > 3 FROM runs")
}

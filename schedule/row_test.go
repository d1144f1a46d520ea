package schedule_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/schedule"
)

// S1: Even two replicas that both believe that they lead commit each due time once.
func TestRowAloneKeepsTwoLeadersApart(t *testing.T) {
	t.Parallel()
	db := database(t)
	for _, mode := range []pgx.QueryExecMode{pgx.QueryExecModeExec, pgx.QueryExecModeSimpleProtocol} {
		fake := &leadertest.Elector{}
		fake.Lead()
		pool := db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.DefaultQueryExecMode = mode })
		r := newReplica(t, pool, "", "@every 20ms")
		r.Leader, r.Name = fake, `it's "$1"; --`
		r.run(t, insertRun)
		pgtest.Eventually(t, maxWait, "ten runs", func() (bool, string) {
			return r.metric("ticks_total", "ok") >= 10, fmt.Sprint(r.logs.With(""))
		})
	}
	awaitAccount(t, db, "20ms")
}

// S7: Two rows for one job are an error that names the cause and the repair.
func TestTwoRowsForOneJobAreAnError(t *testing.T) {
	t.Parallel()
	db, spec := database(t), farDaily()
	execute(t, db, schedule.TableSQL+`; ALTER TABLE plexsphere_schedule DROP CONSTRAINT plexsphere_schedule_pkey;
		INSERT INTO plexsphere_schedule SELECT '1886156915/1', 'invoices', '`+spec+`', 'UTC', now() + h * interval '1h'
		FROM generate_series(1, 2) AS h`)
	r := newReplica(t, db.Pool(t), "", spec).run(t, insertRun)
	r.awaitLog(t, "the job has 2 rows, because the table has no primary key")
	if due := r.metric("due_timestamp_seconds", "invoices"); due > float64(time.Now().Unix()+1) {
		t.Errorf("due at %f, want since the start", due)
	}
}

// S1: Serializable jobs that share no data do not abort each other, whatever the planner knows about the table.
func TestSerializableJobsDoNotAbortEachOther(t *testing.T) {
	t.Parallel()
	db := database(t)
	addDue(t, db, "@every 20ms", "slow", "quick")
	execute(t, db, "ANALYZE plexsphere_schedule")
	r := newReplica(t, db.Pool(t, maxConns(4)), "", "@every 20ms")
	r.IsoLevel = pgx.Serializable
	var quick atomic.Int64
	r.start(t, r.job(t, "quick", func(context.Context, pgx.Tx, time.Time) error { quick.Add(1); return nil }),
		r.job(t, "slow", func(ctx context.Context, tx pgx.Tx, due time.Time) error {
			for until := quick.Load() + 3; quick.Load() < until && t.Context().Err() == nil; {
				time.Sleep(time.Millisecond)
			}
			return insertRun(ctx, tx, due)
		}))
	await(t, db, "SELECT count(*) > 4 FROM runs")
	if failures := r.logs.With("tick failed"); failures != nil {
		t.Error(failures)
	}
}

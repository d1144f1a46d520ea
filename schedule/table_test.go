package schedule_test

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

const hasOneRowAndAKey = `SELECT count(*) = 1 AND EXISTS (SELECT FROM pg_constraint
	WHERE conrelid = 'plexsphere_schedule'::regclass AND contype = 'p') FROM plexsphere_schedule`

// S7: pg_restore --clean succeeds beside a running job.
func TestRestoreBesideARunningJob(t *testing.T) {
	t.Parallel()
	db, dump := database(t), filepath.Join(t.TempDir(), "dump")
	bin, err := pgserver.BinFolder()
	if err != nil {
		t.Fatal(err)
	}
	call := func(program string, args ...string) {
		t.Helper()
		if out, err := exec.Command(filepath.Join(bin, program), append(args, "-d", db.DSN)...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", program, err, out)
		}
	}
	newReplica(t, db.Pool(t), "", "@every 1ms").run(t, record)
	await(t, db, "SELECT count(*) > 0 FROM runs")
	call("pg_dump", "--format=custom", "--file", dump)
	for range 3 {
		call("pg_restore", "--clean", dump)
		await(t, db, hasOneRowAndAKey)
		execute(t, db, "DELETE FROM runs")
		await(t, db, "SELECT count(*) > 0 FROM runs")
	}
}

// S7: Between the steps of a restore, the job adds neither a table nor a row of its own.
func TestJobWaitsForEachStepOfARestore(t *testing.T) {
	t.Parallel()
	db := database(t)
	r := newReplica(t, db.Pool(t), "", "@every 20ms").run(t, record)
	await(t, db, "SELECT count(*) > 0 FROM runs")
	execute(t, db, "CREATE TABLE dump AS TABLE plexsphere_schedule; DROP TABLE plexsphere_schedule")
	r.awaitLog(t, "has vanished")
	execute(t, db, "CREATE TABLE plexsphere_schedule (LIKE dump)")
	r.awaitLog(t, "ALTER TABLE public.plexsphere_schedule ADD PRIMARY KEY (election, name)")
	execute(t, db, `INSERT INTO plexsphere_schedule TABLE dump; DELETE FROM runs;
		ALTER TABLE plexsphere_schedule ADD PRIMARY KEY (election, name)`)
	await(t, db, "SELECT count(*) > 0 FROM runs")
	await(t, db, hasOneRowAndAKey)
}

// S7: A table that stays away is created anew.
func TestDroppedTableIsCreatedAnew(t *testing.T) {
	t.Parallel()
	db := database(t)
	pool := db.Pool(t)
	newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: time.Second}, pool, "@every 20ms").run(t, record)
	await(t, db, "SELECT count(*) > 0 FROM runs")
	execute(t, db, "DROP TABLE plexsphere_schedule")
	await(t, db, hasOneRowAndAKey)
	await(t, db, "SELECT count(*) = count(DISTINCT due) AND max(due) = min(last_due) FROM runs, plexsphere_schedule")
}

// S7: The job leaves time for a restore whenever its table vanishes, and not only the first time.
func TestJobWaitsForARestoreEachTime(t *testing.T) {
	t.Parallel()
	db := database(t)
	pool := db.Pool(t)
	r := newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: 2 * time.Second}, pool, "@every 20ms")
	r.run(t, record)
	await(t, db, "SELECT count(*) > 0 FROM runs")
	execute(t, db, "DROP TABLE plexsphere_schedule")
	await(t, db, "SELECT last_due IS NOT NULL FROM plexsphere_schedule")
	before := len(r.logs.With("has vanished"))

	execute(t, db, "DROP TABLE plexsphere_schedule")

	r.awaitThat(t, "another wait for a restore", func() bool { return len(r.logs.With("has vanished")) > before })
}

// S7: Two rows for one job are an error that names the cause and the repair.
func TestTwoRowsForOneJobAreAnError(t *testing.T) {
	t.Parallel()
	db, spec := database(t), farDaily()
	execute(t, db, schedule.TableSQL+`; ALTER TABLE plexsphere_schedule DROP CONSTRAINT plexsphere_schedule_pkey;
		INSERT INTO plexsphere_schedule SELECT '1886156915/1', 'invoices', '`+spec+`', 'UTC', now() + h * interval '1h'
		FROM generate_series(1, 2) AS h`)
	r := newReplica(t, db.Pool(t), "", spec).run(t, record)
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
			return record(ctx, tx, due)
		}))
	await(t, db, "SELECT count(*) > 4 FROM runs")
	if failures := r.logs.With("tick failed"); failures != nil {
		t.Error(failures)
	}
}

// S7: Each table that the jobs create is logged once.
func TestCreatedTablesAreLogged(t *testing.T) {
	t.Parallel()
	db := database(t)
	r := newReplica(t, db.Pool(t), "", "@every 20ms")
	r.start(t, r.job(t, "a", record), r.job(t, "b", record), r.job(t, "c", record))
	await(t, db, "SELECT count(last_due) = 3 FROM plexsphere_schedule")
	if lines := r.logs.With("have created a table"); len(lines) != 2 {
		t.Errorf("%q", lines)
	}
}

// S7: One error names all rights that are missing. Under row security it names that, and no right that the role has.
func TestOneHintNamesAllMissingRights(t *testing.T) {
	t.Parallel()
	db := database(t)
	execute(t, db, "CREATE SCHEMA jobs; SET LOCAL search_path = jobs; "+schedule.TableSQL+"; "+schedule.AttemptsSQL+
		"; CREATE USER "+db.Name)
	r := newReplica(t, db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = db.Name }), "", "@every 50ms")
	r.Schema = "jobs"
	r.run(t, func(context.Context, time.Time) error { return nil }).awaitLog(t, "the role needs ")
	_, grants, _ := strings.Cut(r.logs.With("the role needs ")[0], "the role needs ")
	execute(t, db, grants)
	await(t, db, "SELECT count(ended) = 1 FROM jobs.plexsphere_schedule_attempts")
	execute(t, db, "ALTER TABLE jobs.plexsphere_schedule ENABLE ROW LEVEL SECURITY")
	r.awaitLog(t, "jobs.plexsphere_schedule has row security")
	if line := r.logs.With("has row security")[0]; strings.Contains(line, "GRANT") {
		t.Error(line)
	}
}

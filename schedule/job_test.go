package schedule_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/schedule"
)

// S1: No replica lives as long as one period, and some hand over right after a run. Each due time runs once.
func TestDeploymentsNeitherSkipNorRepeatARun(t *testing.T) {
	t.Parallel()
	const day = 120 * time.Millisecond
	db := database(t)
	pool := db.Pool(t)
	var runs atomic.Int64
	pgtest.Eventually(t, 2*maxWait, "30 runs", func() (bool, string) {
		r := newReplica(t, pool, "", "@every "+day.String())
		r.run(t, func(ctx context.Context, tx pgx.Tx, due time.Time) error {
			runs.Add(1)
			return insertRun(ctx, tx, due)
		})
		r.awaitLog(t, "lock acquired")
		time.Sleep(day / 2)
		r.stop()
		return runs.Load() >= 30, fmt.Sprint(runs.Load())
	})
	awaitAccount(t, db, day.String())
}

// S3, S7, S8: A row in the stored format opens. After three days of downtime, one run makes up for them. The next
// leader repeats nothing, knows the last success, and obeys the documented statement.
func TestOneRunMakesUpForDowntime(t *testing.T) {
	t.Parallel()
	db, spec := database(t), farDaily()
	stored, err := os.ReadFile("testdata/table-1.sql")
	if err != nil {
		t.Fatal(err)
	}
	execute(t, db, string(stored)+`UPDATE plexsphere_schedule SET spec = '`+spec+`',
		next_due = date_bin('24h', now(), '2020-01-01 `+strings.Fields(spec)[1]+`:00Z') - interval '48h'`)
	first := newReplica(t, db.Pool(t), "", spec).run(t, insertRun)
	first.awaitLog(t, "missed=2")
	first.stop()
	missed, due := first.metric("missed_total", "invoices"), first.metric("due_timestamp_seconds", "invoices")
	if missed != 2 || due != -1 {
		t.Errorf("missed %v, want 2; due %v, want none without a term", missed, due)
	}
	second := newReplica(t, db.Pool(t), "", spec).run(t, insertRun)
	pgtest.Eventually(t, maxWait, "the last success", func() (bool, string) {
		return second.metric("last_success_timestamp_seconds", "invoices") > float64(time.Now().Unix()-600), ""
	})
	second.stop()
	awaitAccount(t, db, "24h")
	execute(t, db, manual.Block(t, "sql", "SET next_due = least(next_due, now())"))
	newReplica(t, db.Pool(t), "", spec).run(t, insertRun)
	await(t, db, "SELECT count(*) = 2 AND min(next_due) = min(due) + interval '72h' FROM runs, plexsphere_schedule")
}

// S7: Elections create the table at the same time, and each has its own row. Within one, a name can be used once.
func TestElectionsDoNotShareRows(t *testing.T) {
	t.Parallel()
	db := database(t)
	var r *replica
	for _, election := range []string{"", "billing", "shop"} {
		r = newReplica(t, db.Pool(t), election, "@every 50ms").run(t, insertRun)
	}
	await(t, db, "SELECT true FROM runs GROUP BY due HAVING count(*) = 3")
	twin, err := schedule.NewTx(r.Config, insertRun)
	if err != nil || !strings.Contains(fmt.Sprint(twin.Run(t.Context())), "the same name") {
		t.Errorf("a second job with the name runs; %v", err)
	}
}

// S5: A drain lets a run finish, and starts no other.
func TestDrainLetsARunFinish(t *testing.T) {
	t.Parallel()
	db := database(t)
	r := newReplica(t, db.Pool(t), "", "@every 10ms")
	r.run(t, func(ctx context.Context, tx pgx.Tx, due time.Time) error {
		r.signal()
		_, err := tx.Exec(ctx, "SELECT pg_sleep(0.1)")
		return errors.Join(err, insertRun(ctx, tx, due))
	})
	r.awaitLog(t, "lock released")
	await(t, db, "SELECT count(*) = 1 FROM runs")
}

// S5, S8: The database is down. A standby counts no failure. A leader tries again with a growing pause, up to a minute.
func TestBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, fake := leadertest.NewServer(t), &leadertest.Elector{}
		server.Stop()
		r := newReplica(t, server.Client("a").Pool(t), "", "@daily")
		r.Leader = fake
		r.run(t, insertRun)
		time.Sleep(3 * time.Minute)
		for _, step := range []struct {
			after    time.Duration
			attempts float64
		}{{0, 0}, {63 * time.Second, 7}, {10 * time.Minute, 17}} {
			synctest.Sleep(step.after)
			if got := r.metric("ticks_total", "error"); got != step.attempts {
				t.Errorf("%v attempts, want %v", got, step.attempts)
			}
			fake.Lead()
		}
	})
}

// S7: A job keeps its table when the search_path changes. Schema and IsoLevel take effect.
func TestSearchPathLeadsToNoSecondTable(t *testing.T) {
	t.Parallel()
	for _, schema := range []string{"", "Our %s"} {
		db := database(t)
		execute(t, db, `CREATE SCHEMA tenant; CREATE SCHEMA "Our %s"`)
		r := newReplica(t, db.Pool(t), "", "@every 20ms")
		r.Schema, r.IsoLevel = schema, pgx.Serializable
		r.run(t, func(ctx context.Context, tx pgx.Tx, _ time.Time) error {
			_, err := tx.Exec(ctx, `SET search_path = tenant;
				INSERT INTO public.runs SELECT now() WHERE current_setting('transaction_isolation') = 'serializable'`)
			return err
		})
		await(t, db, "SELECT count(*) > 3 FROM runs")
		await(t, db, `SELECT every(schemaname = '`+cmp.Or(schema, "public")+`') FROM pg_tables WHERE tablename ~ 'schedule'`)
	}
}

// S4: A due time from a clock that was far ahead is reported, and the job becomes overdue.
func TestDueTimeBeyondTheSpecIsReported(t *testing.T) {
	t.Parallel()
	db := database(t)
	execute(t, db, schedule.TableSQL+`;
		INSERT INTO plexsphere_schedule VALUES ('1886156915/1', 'invoices', '@every 1s', 'UTC', now() + '1 year')`)
	r := newReplica(t, db.Pool(t), "", "@every 1s").run(t, insertRun)
	r.awaitLog(t, "WARN background job waits longer than its spec allows")
	if due := r.metric("due_timestamp_seconds", "invoices"); due > float64(time.Now().Unix()+1) {
		t.Errorf("due at %f", due)
	}
}

// S7: A restart does not put off a job without a usable row. The row's due time applies after the repair.
func TestJobIsDueUntilItHasAUsableRow(t *testing.T) {
	t.Parallel()
	const grant = "; GRANT ALL ON plexsphere_schedule TO PUBLIC"
	spec := farDaily()
	farAhead := `; INSERT INTO plexsphere_schedule
		VALUES ('1886156915/1', 'invoices', '` + spec + `', 'UTC', now() + '1 year')`
	for name, test := range map[string]struct{ fault, log string }{
		"no table":         {"", "run schedule.TableSQL"},
		"may not read":     {schedule.TableSQL, "read due time"},
		"may not insert":   {schedule.TableSQL + "; GRANT SELECT ON plexsphere_schedule TO PUBLIC", "write due time"},
		"row is far ahead": {schedule.TableSQL + grant + farAhead, "waits longer than its spec allows"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := database(t)
			execute(t, db, "REVOKE CREATE ON SCHEMA public FROM PUBLIC; CREATE USER "+db.Name+"; "+test.fault)
			r := newReplica(t, db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = db.Name }), "", spec).run(t, insertRun)
			dueIn := func() float64 { return r.metric("due_timestamp_seconds", "invoices") - float64(time.Now().Unix()) }
			r.awaitLog(t, test.log)
			if seconds := dueIn(); seconds > 1 || seconds < -3600 {
				t.Errorf("due in %.0f seconds, want since the start", seconds)
			}
			if name == "row is far ahead" { // the next reading comes in a minute
				return
			}
			execute(t, db, schedule.TableSQL+grant)
			pgtest.Eventually(t, maxWait, "the job is due in hours", func() (bool, string) {
				return dueIn() > 3600, strings.Join(r.logs.With(""), "\n")
			})
		})
	}
}

// Otherwise a long run on the next day would count as failing.
func TestFailuresEndWhenTheRowSaysThatNothingIsDue(t *testing.T) {
	t.Parallel()
	db := database(t)
	execute(t, db, schedule.TableSQL+"; ALTER TABLE plexsphere_schedule ADD CONSTRAINT broken CHECK (false)")
	r := newReplica(t, db.Pool(t), "", farDaily()).run(t, insertRun)
	failures := func() float64 { return r.metric("consecutive_failures", "invoices") }
	pgtest.Eventually(t, maxWait, "a failure", func() (bool, string) { return failures() > 0, "" })
	execute(t, db, "ALTER TABLE plexsphere_schedule DROP CONSTRAINT broken")
	pgtest.Eventually(t, maxWait, "no failures", func() (bool, string) { return failures() == 0, "" })
}

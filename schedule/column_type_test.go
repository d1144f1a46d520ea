package schedule_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/schedule"
)

const changedTime = "the table turns the time"

// translatedTables returns a database in that zone, whose tables have another type in place of timestamptz.
func translatedTables(t *testing.T, tables, columnType, zone string) storedJobs {
	t.Helper()
	s := storedJobs{DB: database(t), t: t, ref: schedule.Ref{Name: "invoices"}}
	s.exec(strings.ReplaceAll(tables, "timestamptz", columnType))
	s.exec(fmt.Sprintf("ALTER DATABASE %s SET TimeZone = '%s'", s.Name, zone))
	return s
}

// addRow stores the job invoices. due is an expression of SQL, in UTC.
func (s storedJobs) addRow(spec, zone, due string) {
	s.t.Helper()
	s.exec(fmt.Sprintf(`SET LOCAL TimeZone = UTC;
		INSERT INTO plexsphere_schedule VALUES ('1886156915/1', 'invoices', '%s', '%s', %s)`, spec, zone, due))
}

// sqlOf returns the SQL that an error recommends.
func sqlOf(t *testing.T, message string) string {
	t.Helper()
	_, sql, _ := strings.Cut(message, ", and run ")
	if sql == "" || strings.ContainsAny(sql, `"$`) {
		t.Fatalf("want SQL that neither a log nor a shell changes: %s", message)
	}
	return sql
}

// S20: A job runs once and on time if its due times fit the table, whichever zones it and the database have.
func TestJobRunsOnATableThatKeepsItsDueTimes(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		columnType, zone, spec string
		mode                   pgx.QueryExecMode
	}{
		{"timestamp", "UTC", "@hourly", pgx.QueryExecModeCacheStatement},
		{"timestamp", "America/Sao_Paulo", "@hourly", pgx.QueryExecModeCacheStatement},
		{"timestamp", "America/Sao_Paulo", "@hourly", pgx.QueryExecModeSimpleProtocol},
		{"timestamp(3)", "Asia/Tokyo", "@hourly", pgx.QueryExecModeCacheStatement},
		{"timestamptz(0)", "Asia/Tokyo", "@hourly", pgx.QueryExecModeExec},
		{"date", "UTC", "@daily", pgx.QueryExecModeCacheStatement},
	} {
		t.Run(fmt.Sprint(test), func(t *testing.T) {
			t.Parallel()
			s := translatedTables(t, bothTables, test.columnType, test.zone)
			s.addRow(test.spec, test.zone, "'2020-01-01'")

			pool := s.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.DefaultQueryExecMode = test.mode })
			r := newReplica(t, pool, "", test.spec)
			r.Location, _ = time.LoadLocation(test.zone)
			r.run(t, insertRun)

			r.awaitThat(t, "the job waits", func() bool {
				return r.metric("ticks_total", "ok") > 0 &&
					r.metric("due_timestamp_seconds", r.Name) > float64(time.Now().Unix())
			})
			s.want(`SELECT count(*) = count(DISTINCT due) AND bool_and(at >= due) AND min(due) = '2020-01-01Z' FROM runs`)
			s.want(`SELECT extract(epoch FROM last_due) = (SELECT extract(epoch FROM max(due)) FROM runs)
				FROM plexsphere_schedule`)
			if lines := append(r.logs.With("tick failed"), r.logs.With("waits longer")...); len(lines) > 0 {
				t.Errorf("%q", lines)
			}
		})
	}
}

// S20: A job commits nothing while the table changes its due time. The SQL of its error ends that without a restart.
func TestJobFailsOnATableThatChangesItsDueTime(t *testing.T) {
	t.Parallel()
	// Within the next century, no due time of this spec is a whole second.
	const spec = "@every 1000000h1ms"

	for name, test := range map[string]struct{ tables, columnType, zone string }{
		"date in the west": {bothTables, "date", "America/Sao_Paulo"},
		"date in the east": {bothTables, "date", "Asia/Tokyo"},
		"seconds":          {bothTables, "timestamptz(0)", "Asia/Tokyo"},
		"only due times":   {schedule.TableSQL, "timestamp(0)", "America/Sao_Paulo"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := translatedTables(t, test.tables, test.columnType, test.zone)
			s.addRow(spec, "UTC", "'2020-01-01'")

			r := newReplica(t, s.Pool(t), "", spec).run(t, insertRun)
			r.awaitLog(t, changedTime)
			await(t, s.DB, "SELECT failures > 0 FROM plexsphere_schedule_attempts")
			s.want("SELECT count(*) = 0 FROM runs")

			var stored string
			_ = s.Connect(t).QueryRow(t.Context(), "SELECT error FROM plexsphere_schedule_attempts").Scan(&stored)
			s.exec(sqlOf(t, stored))

			await(t, s.DB, "SELECT count(*) = 1 AND min(due) = '2020-01-01Z' FROM runs")
			r.awaitFailures(t, r.Name, 0)
			awaitJob(t, s.DB, r.Name, inState(jobtable.OK))
		})
	}
}

// S20: A migration to date turns the next due time into that of the last run, and the repair cannot undo that.
func TestDueTimeOfTheLastRunDoesNotRunAgain(t *testing.T) {
	t.Parallel()
	const spec = "@every 1000000h"
	s := translatedTables(t, bothTables, "date", "UTC")
	s.addRow(spec, "UTC", "'2020-01-01 01:00', '2020-01-01 00:00', '2020-01-01 00:00'")

	r := newReplica(t, s.Pool(t), "", spec).run(t, insertRun)
	r.awaitLog(t, changedTime)
	s.exec(sqlOf(t, r.logs.With(changedTime)[0]))

	await(t, s.DB, "SELECT next_due > now() FROM plexsphere_schedule")
	s.want("SELECT count(*) = 0 FROM runs")
	r.awaitFailures(t, r.Name, 0)
}

// S20: A new job stores no due time that the table would change. The repair needs no table of attempts.
func TestNewJobFailsOnATableThatChangesItsDueTime(t *testing.T) {
	t.Parallel()
	s := translatedTables(t, schedule.TableSQL, "date", "UTC")
	r := newReplica(t, s.Pool(t), "", "30 12 * * *").run(t, insertRun)

	r.awaitLog(t, changedTime)
	s.want("SELECT count(*) = 0 FROM plexsphere_schedule")
	s.exec("DROP TABLE plexsphere_schedule_attempts; " + sqlOf(t, r.logs.With(changedTime)[0]))

	await(t, s.DB, "SELECT next_due > now() FROM plexsphere_schedule")
	r.awaitFailures(t, r.Name, 0)
}

// S20: A job of New does not repeat its work while the table changes its due time, nor after the repair.
func TestWorkOutsideIsNotRepeatedOnATableThatChangesItsDueTime(t *testing.T) {
	t.Parallel()
	const spec = "@every 1000000h"
	s := translatedTables(t, bothTables, "date", "UTC")
	s.addRow(spec, "UTC", "'2020-01-01'")

	var calls atomic.Int32
	r := newReplica(t, s.Pool(t), "", spec).run(t, func(context.Context, time.Time) error {
		calls.Add(1)
		return nil
	})
	await(t, s.DB, "SELECT failures > 1 FROM plexsphere_schedule_attempts")
	s.exec(sqlOf(t, r.logs.With(changedTime)[0]))

	r.awaitIdle(t, s.DB)
	if got := calls.Load(); got != 1 {
		t.Errorf("%d calls, want 1", got)
	}
}

// S20: The reader refuses times without a zone. Its repair neither stops a job that runs nor moves its due times.
func TestJobRunsOnAfterTheRepairOfItsTimes(t *testing.T) {
	t.Parallel()
	s := translatedTables(t, bothTables, "timestamp", "America/Sao_Paulo")
	r := newReplica(t, s.Pool(t), "", "@every 20ms").run(t, insertRun)
	await(t, s.DB, "SELECT count(*) > 2 FROM runs")

	conn := s.Connect(t).PgConn()
	tables, _ := jobtable.Find(t.Context(), conn, "")
	_, _, err := tables.Read(t.Context(), conn, false)
	s.exec(sqlOf(t, fmt.Sprint(err)) + "; CREATE TABLE repair AS SELECT clock_timestamp() AS at")

	await(t, s.DB, "SELECT count(*) > 2 FROM runs, repair WHERE runs.at > repair.at")
	awaitAccount(t, s.DB, "20ms")
	awaitJob(t, s.DB, r.Name, inState(jobtable.OK))
	if lines := r.logs.With("tick failed"); len(lines) > 0 {
		t.Errorf("%q", lines)
	}
}

// S20: No operation makes a due time return that has had its run, or stores a pause that ends at another time.
func TestOperationsRefuseATableThatChangesTheDueTime(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ columnType, verb, due, problem string }{
		"run on date":         {"date", "run", "'2100-01-01'", changedTime},
		"skip on date":        {"date", "skip", "'2020-01-01'", changedTime},
		"pause on date":       {"date", "pause", "'2020-01-01'", changedTime},
		"pause on seconds":    {"timestamp(0)", "pause", "'2020-01-01'", ""},
		"run on milliseconds": {"timestamp(3)", "run", "'2100-01-01'", ""},
		"skip on seconds":     {"timestamp(0)", "skip", "'2020-01-01'", ""},
		"run of a due job":    {"date", "run", "'2020-01-01'", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := translatedTables(t, bothTables, test.columnType, "Asia/Tokyo")
			s.addRow("30 12 * * *", "Asia/Tokyo", test.due)
			pool := s.Pool(t)

			if err := s.do(pool, test.verb, test.problem); err != nil {
				s.want("SELECT next_due = " + test.due + " FROM plexsphere_schedule")
				s.exec(sqlOf(t, err.Error()))
				_ = s.do(s.Pool(t), test.verb, "")
			}
		})
	}
}

// S20: The leader would not run a time that the table has rounded to that of the last run.
func TestRunNowIsNotRoundedToTheLastRun(t *testing.T) {
	t.Parallel()
	s := translatedTables(t, bothTables, "timestamptz(0)", "UTC")
	s.addRow("@daily", "UTC", "'2100-01-01'")

	// This stands for a run that has been due within the same second.
	s.exec(`CREATE FUNCTION just_ran() RETURNS trigger LANGUAGE plpgsql AS
			'BEGIN new.last_due = new.next_due; RETURN new; END';
		CREATE TRIGGER just_ran BEFORE UPDATE ON plexsphere_schedule FOR EACH ROW EXECUTE FUNCTION just_ran()`)
	_ = s.do(s.Pool(t), "run", changedTime)
}

package jobtable_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

func TestReadJudgesEachJobAndPutsProblemsFirst(t *testing.T) {
	db := pgtest.Database(t)
	// Times are minutes from now. Term 7 goes on, and term 6 is over. A job is due each minute, unless its name says more.
	execute(t, db, bothTables+`
		CREATE FUNCTION at(int) RETURNS timestamptz LANGUAGE sql AS $$SELECT now() + $1 * interval '1 minute'$$;
		CREATE TABLE cases AS SELECT * FROM (VALUES
			('failing',               -60,  NULL, -60,  -15,  -14,  7, 3, -14,  NULL),
			('failing again',         -60,  NULL, -60,  -1,   NULL, 7, 3, -2,   NULL),
			('failing after crashes', -60,  NULL, -60,  -1,   NULL, 7, 3, -1,   NULL),
			('keeps crashing',        -200, NULL, -200, -74,  NULL, 6, 3, -74,  NULL),
			('crashed',               -80,  NULL, -80,  -74,  NULL, 6, 0, NULL, NULL),
			('crashed long ago',      -80,  NULL, -80,  -76,  NULL, 6, 3, -76,  NULL),
			('failed, then renamed',  -60,  NULL, -60,  -17,  -16,  7, 3, -16,  NULL),
			('hangs',                 -17,  NULL, -17,  -17,  NULL, 7, 0, NULL, NULL),
			('hangs in a retry',      -60,  NULL, -60,  -17,  NULL, 7, 3, -18,  NULL),
			('hangs after skip',      -17,  NULL, -17,  -17,  NULL, 7, 3, -60,  NULL),
			('outlasts, local zone',  -2,   NULL, -2,   -2,   NULL, 7, 0, -2,   NULL),
			('outlasted last time',   -5,   NULL, -5,   -1,   NULL, 7, 0, -5,   NULL),
			('late',                  -16,  NULL, NULL, NULL, NULL, 0, 0, NULL, NULL),
			('late after pause',      -60,  NULL, NULL, NULL, NULL, 0, 0, NULL, -16),
			('paused',                -60,  NULL, -60,  -60,  -50,  7, 3, -50,  5),
			('a little late',         -14,  NULL, NULL, NULL, NULL, 0, 0, NULL, NULL),
			('done, not recorded',    1,    -60,  -60,  -60,  NULL, 6, 3, -2,   NULL),
			('just resumed',          -60,  NULL, NULL, NULL, NULL, 0, 0, NULL, -1),
			('long run has ended',    -59,  -60,  -60,  -60,  -1,   7, 0, NULL, NULL),
			('runs after skip',       -5,   NULL, -5,   -5,   NULL, 7, 3, -60,  NULL),
			('runs by old rules',     -30,  NULL, -30,  -30,  NULL, 7, 0, NULL, NULL),
			('runs in a local zone',  -600, NULL, -600, -600, NULL, 7, 0, NULL, NULL),
			('runs late',             -600, NULL, -600, -14,  NULL, 7, 0, NULL, NULL),
			('runs once in 90 years', -600, NULL, -600, -600, NULL, 7, 0, NULL, NULL),
			('runs with an odd spec', -600, NULL, -600, -600, NULL, 7, 0, NULL, NULL),
			('skipped',               1,    NULL, -60,  -60,  -1,   7, 3, -1,   NULL)
		) AS c (name, next_due, last_due, due, began, ended, term, failures, error_at, paused_until);
		INSERT INTO plexsphere_schedule SELECT '1886156915/1', name,
			CASE WHEN name ~ 'years' THEN '@every 788400h' WHEN name ~ 'odd' THEN 'soon' ELSE '* * * * *' END,
			CASE WHEN name ~ 'local' THEN 'Local' ELSE 'UTC' END, at(next_due), at(last_due) FROM cases;
		INSERT INTO plexsphere_schedule_attempts (election, name, due, began, ended, term, failures, error_at, paused_until)
		SELECT '1886156915/1', name, at(due), at(began), at(ended), term, failures, at(error_at), at(paused_until)
		FROM cases;
		UPDATE plexsphere_schedule SET zone = 'Asia/Almaty', next_due = date_trunc('minute', next_due),
			spec = to_char(at(-20) AT TIME ZONE 'Asia/Almaty', 'MI HH24 * * *') WHERE name ~ 'rules';
		UPDATE plexsphere_schedule_attempts SET due = date_trunc('minute', due) WHERE name ~ 'rules'`)
	hold := fmt.Sprintf("SELECT pg_advisory_lock(%s)", lockkey.BackgroundLeader().Term(7))
	if _, err := db.Connect(t).Exec(t.Context(), hold); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, j := range read(t, db.Connect(t).PgConn(), false) {
		got = append(got, fmt.Sprintf("%s: %s %t %d", j.Name, j.State, j.IsRunning, j.Failures))
		if want := strings.HasPrefix(j.Name, "hangs") || strings.HasPrefix(j.Name, "outlasts"); j.MayHang != want {
			t.Errorf("%s: MayHang is %t", j.Name, j.MayHang)
		}
	}
	if diff := cmp.Diff([]string{
		"failing: failing false 3", "failing after crashes: failing true 3", "failing again: failing true 3",
		"hangs in a retry: failing true 3",
		"keeps crashing: failing false 3", "crashed: interrupted false 0",
		"crashed long ago: overdue false 3", "failed, then renamed: overdue false 3", "hangs: overdue true 0",
		"hangs after skip: overdue true 3", "late: overdue false 0", "late after pause: overdue false 0",
		"outlasts, local zone: overdue true 0",
		"paused: paused false 3",
		"a little late: ok false 0", "done, not recorded: ok false 0", "just resumed: ok false 0",
		"long run has ended: ok false 0", "outlasted last time: running true 0",
		"runs after skip: running true 3", "runs by old rules: running true 0",
		"runs in a local zone: running true 0",
		"runs late: running true 0", "runs once in 90 years: running true 0", "runs with an odd spec: running true 0",
		"skipped: ok false 3",
	}, got); diff != "" {
		t.Error(diff)
	}
}

// S4: A job that a wrong clock has planned is overdue, unless it loses hardly a run.
func TestJobIsOverdueIfItIsDueLaterThanItsSpecAllows(t *testing.T) {
	db := pgtest.Database(t)
	// Times are minutes from now. The name of each job ends with its state.
	execute(t, db, bothTables+`
		INSERT INTO plexsphere_schedule (election, name, spec, zone, next_due, last_success)
		SELECT '1886156915/1', name, spec, zone, now() + due * interval '1 minute', now() + success * interval '1 minute'
		FROM (VALUES
			('ran by a wrong clock: overdue',     '@every 2s', 'UTC',           480,  480),
			('planned by a wrong clock: overdue', '* * * * *', 'Europe/Berlin', 480,  NULL),
			('weeks ahead: overdue',              '@daily',    'UTC',           9000, 8000),
			('local zone, wrong clock: overdue',  '* * * * *', 'Local',         480,  480),
			('local zone: ok',                    '@daily',    'Local',         480,  -960),
			('local zone, small step: ok',        '@hourly',   'Local',         70,   10),
			('small step: ok',                    '@every 2s', 'UTC',           14,   14),
			('small step of a rarer job: ok',     '@every 1m', 'UTC',           15.5, 15),
			('ran hours early: ok',               '@daily',    'UTC',           1400, 480),
			('wrong clock: paused',               '@every 2s', 'UTC',           480,  480)
		) AS c (name, spec, zone, due, success);
		INSERT INTO plexsphere_schedule VALUES ('1886156915/1', 'moved to a later time after its run: ok', '@every 24h',
			'UTC', to_timestamp((floor(extract(epoch FROM now()) / 86400) + 2) * 86400));
		INSERT INTO plexsphere_schedule SELECT '1886156915/1', 'other rules of the zone: ok',
			to_char(due AT TIME ZONE 'Asia/Tokyo' - interval '1 hour', '0,10 HH24 * * *'), 'Asia/Tokyo', due
		FROM date_trunc('hour', now() + interval '8 hours', 'UTC') AS due;
		INSERT INTO plexsphere_schedule_attempts (election, name, paused_until)
		VALUES ('1886156915/1', 'wrong clock: paused', now() + interval '1 hour')`)

	jobs := read(t, db.Connect(t).PgConn(), false)
	if len(jobs) != 12 {
		t.Errorf("%d jobs", len(jobs))
	}
	for _, j := range jobs {
		if !strings.HasSuffix(j.Name, ": "+string(j.State)) {
			t.Errorf("%q is %s", j.Name, j.State)
		}
	}
}

func TestJobIsLateOnlyIfItHasWaitedForAMinute(t *testing.T) {
	db := pgtest.Database(t)
	// Times are seconds from now. Term 7 goes on. The name of each job ends with its state for people.
	execute(t, db, bothTables+`
		CREATE FUNCTION at(int) RETURNS timestamptz LANGUAGE sql AS $$SELECT now() + $1 * interval '1 second'$$;
		CREATE TABLE cases AS SELECT * FROM (VALUES
			('waits: late',            -70,  NULL, NULL, NULL),
			('after a stop: late',     -300, -300, -70,  NULL),
			('after a pause: late',    -300, NULL, NULL, -70),
			('handover: ok',           -10,  NULL, NULL, NULL),
			('stopped just now: ok',   -300, -300, -10,  NULL),
			('resumed just now: ok',   -300, NULL, NULL, -10),
			('not due: ok',            30,   NULL, NULL, NULL),
			('long run: running',      -300, -300, NULL, NULL),
			('due: paused',            -300, NULL, NULL, 600),
			('waits longer: overdue', -1000, NULL, NULL, NULL)
		) AS c (name, due, began, ended, paused_until);
		INSERT INTO plexsphere_schedule SELECT '1886156915/1', name, '@hourly', 'UTC', at(due) FROM cases;
		INSERT INTO plexsphere_schedule_attempts (election, name, due, began, ended, term, paused_until)
		SELECT '1886156915/1', name, at(began), at(began), at(ended), 7, at(paused_until) FROM cases`)
	hold := fmt.Sprintf("SELECT pg_advisory_lock(%s)", lockkey.BackgroundLeader().Term(7))
	if _, err := db.Connect(t).Exec(t.Context(), hold); err != nil {
		t.Fatal(err)
	}

	jobs := read(t, db.Connect(t).PgConn(), false)
	for _, j := range jobs {
		if !strings.HasSuffix(j.Name, ": "+string(j.Shown())) || len(jobs) != 10 {
			t.Errorf("%q, one of %d jobs, is %s", j.Name, len(jobs), j.Shown())
		}
	}

	execute(t, db, "DROP TABLE plexsphere_schedule_attempts")
	for _, j := range read(t, db.Connect(t).PgConn(), false) {
		if j.IsLate {
			t.Errorf("%q is late, although nothing would show that it runs", j.Name)
		}
	}
}

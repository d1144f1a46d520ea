package schedule_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/schedule"
)

// shiftClock sets the clock that jobs read in this database, as an interval from the real one.
func shiftClock(t *testing.T, db *pgtest.DB, by string) {
	t.Helper()
	execute(t, db, `DO $$ BEGIN IF to_regclass('shift') IS NULL THEN
			CREATE TABLE shift AS SELECT interval '0' AS by;
			ALTER FUNCTION pg_catalog.clock_timestamp RENAME TO real_clock;
			CREATE FUNCTION pg_catalog.clock_timestamp() RETURNS timestamptz LANGUAGE sql SECURITY DEFINER
				AS 'SELECT pg_catalog.real_clock() + by FROM public.shift';
		END IF; END $$; UPDATE shift SET by = '`+by+`'`)
}

// newStandby returns a replica whose job does not lead until the test says so.
func newStandby(t *testing.T, db *pgtest.DB, pool *pgxpool.Pool, spec string) (*replica, *leadertest.Elector) {
	t.Helper()
	fake := &leadertest.Elector{}
	r := newReplicaWith(t, leader.Config{Pool: db.Pool(t)}, pool, spec)
	r.Leader = fake
	return r, fake
}

// awaitTime waits until the real clock of the database has passed the time, and returns it as SQL.
func awaitTime(t *testing.T, db *pgtest.DB, at time.Time) string {
	t.Helper()
	literal := "timestamptz '" + at.Format(time.RFC3339Nano) + "'"
	await(t, db, "SELECT now() > "+literal)
	return literal
}

const leftOut = "WARN background job is new, and leaves out a due time"

// S11: Due times of a new job pass while a replica without it leads. The job runs for none of them, however its clock
// differs from the database's, and one warning names the first. Until it leads, it writes nothing.
func TestNewJobIsFirstDueAfterItsReplicaLeads(t *testing.T) {
	t.Parallel()
	for _, shift := range []time.Duration{0, 48 * time.Hour, -48 * time.Hour} {
		t.Run(shift.String(), func(t *testing.T) {
			t.Parallel()
			db := database(t)
			by := fmt.Sprint(shift.Hours(), " hours")
			shiftClock(t, db, by)
			r, elector := newStandby(t, db, db.Pool(t), "@every 100ms")
			started := time.Now()
			r.run(t, insertRun)
			leads := time.Now().Add(4 * time.Second)
			led := awaitTime(t, db, leads)
			await(t, db, "SELECT to_regclass('plexsphere_schedule') IS NULL")
			elector.Lead()
			await(t, db, "SELECT count(*) > 1 AND min(due) - interval '"+by+"' > "+led+" FROM runs")

			warnings := r.logs.With(leftOut)
			if len(warnings) != 1 || !strings.Contains(warnings[0], "leader-exporter jobs run") {
				t.Fatalf("want one warning with the command, got %q", warnings)
			}
			due, err := time.Parse(time.DateTime, regexp.MustCompile(` due=(\S+ \S+)`).FindStringSubmatch(warnings[0])[1])
			if due = due.Add(-shift); err != nil || due.Before(started) || due.After(leads.Add(-time.Second)) {
				t.Errorf("want the first due time after %v in %q; %v", started, warnings[0], err)
			}
		})
	}
}

// S11: There is no warning if no due time has passed before the replica led.
func TestNewJobThatLeavesOutNothingIsSilent(t *testing.T) {
	t.Parallel()
	db := database(t)
	r := newReplica(t, db.Pool(t), "", farDaily()).run(t, insertRun)
	r.awaitIdle(t, db)
	if warnings := r.logs.With(leftOut); len(warnings) > 0 {
		t.Error(warnings)
	}
}

// S11: The time that a slow reading takes does not make the job due before its replica led.
func TestSlowReadingMakesNoNewJobDueEarlier(t *testing.T) {
	t.Parallel()
	db := database(t)
	proxy, throughProxy := proxyTo(t, db)
	r, elector := newStandby(t, db, db.Pool(t, throughProxy), "@every 1ms")
	execute(t, db, schedule.TableSQL+"; "+schedule.AttemptsSQL+`; CREATE TABLE planned (due timestamptz);
		CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
			AS 'BEGIN INSERT INTO planned VALUES (NEW.next_due); RETURN NULL; END';
		CREATE TRIGGER note AFTER INSERT ON plexsphere_schedule FOR EACH ROW EXECUTE FUNCTION note()`)
	r.run(t, insertRun)

	proxy.Delay(20 * time.Millisecond)
	led := awaitTime(t, db, time.Now())
	elector.Lead()
	await(t, db, "SELECT min(due) > "+led+" FROM planned")
}

// S11: A due time that passes before the role has its rights runs afterwards, also in a later term. The job warns only
// once of the due time before its first term.
func TestFirstDueTimeWaitsForTheGrant(t *testing.T) {
	t.Parallel()
	for name, rights := range map[string]string{"no rights": "REFERENCES", "only reading": "SELECT"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := database(t)
			execute(t, db, schedule.TableSQL+"; CREATE USER "+db.Name+"; GRANT "+rights+" ON plexsphere_schedule TO "+db.Name)
			pool := db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = db.Name })
			r, elector := newStandby(t, db, pool, "@every 100ms")
			r.run(t, insertRun)
			led := awaitTime(t, db, time.Now().Add(200*time.Millisecond))
			elector.Lead()
			r.awaitLog(t, "the role needs GRANT")
			lost := awaitTime(t, db, time.Now().Add(time.Second))
			elector.Lose()

			execute(t, db, "GRANT SELECT, INSERT, UPDATE ON plexsphere_schedule, runs TO "+db.Name)
			elector.Lead()
			await(t, db, "SELECT min(due) BETWEEN "+led+" AND "+lost+" FROM runs")
			if warnings := r.logs.With(leftOut); len(warnings) != 1 {
				t.Errorf("want one warning, got %q", warnings)
			}
		})
	}
}

// S8, S11: A standby that is older than the job's row reads until it has seen the row, and then sends nothing. It
// repeats no run if it leads after the row or the table has vanished, and neither does the former leader.
func TestVanishedRowRepeatsNoRun(t *testing.T) {
	t.Parallel()
	for name, loss := range map[string]string{
		"row": "DELETE FROM plexsphere_schedule", "table": "DROP TABLE plexsphere_schedule; " + schedule.TableSQL,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db, spec := database(t), "@every 100ms"
			pool := db.Pool(t)
			standby, second := newStandby(t, db, pool, spec)
			standby.run(t, insertRun)
			standby.awaitThat(t, "a search", func() bool { return pool.Stat().AcquireCount() > 0 })
			former, first := newStandby(t, db, db.Pool(t), spec)
			first.Lead()
			former.run(t, insertRun)
			await(t, db, "SELECT count(*) > 2 FROM runs")
			searches := pool.Stat().AcquireCount()
			standby.awaitThat(t, "the end of the searches", func() bool {
				before := searches
				awaitTime(t, db, time.Now().Add(3*time.Second))
				searches = pool.Stat().AcquireCount()
				return searches == before
			})
			first.Lose()
			defer func() {
				if warnings := standby.logs.With(leftOut); len(warnings) > 0 {
					t.Errorf("the job is not new, but the standby logs %q", warnings)
				}
			}()
			for _, elector := range []*leadertest.Elector{second, first} {
				execute(t, db, loss)
				lost := awaitTime(t, db, time.Now())
				elector.Lead()
				await(t, db, "SELECT count(*) > 2 FROM runs WHERE at > "+lost)
				elector.Lose()
				await(t, db, "SELECT count(*) = count(DISTINCT due) FROM runs")
			}
		})
	}
}

// S4: A job that has run while the database's clock was a year ahead becomes overdue when the clock is corrected.
func TestJobIsOverdueAfterTheClockStepsBack(t *testing.T) {
	t.Parallel()
	db := database(t)
	shiftClock(t, db, "1 year")
	r := newReplica(t, db.Pool(t), "", "@every 100ms").run(t, insertRun)
	await(t, db, "SELECT count(*) > 0 FROM runs")
	shiftClock(t, db, "0")
	const warning = "waits longer than its spec allows"
	r.awaitLog(t, warning)
	first := r.metric("due_timestamp_seconds", "invoices")
	if err := r.elector.StepDown(t.Context(), 0); err != nil { // the next term reads the row again
		t.Fatal(err)
	}
	r.awaitThat(t, "a second warning", func() bool { return len(r.logs.With(warning)) > 1 })
	if due := r.metric("due_timestamp_seconds", "invoices"); due != first || due > float64(time.Now().Unix()+1) {
		t.Errorf("due at %f and then at %f, want one time in the past", first, due)
	}
}

// S6: If the hour of a daily job is corrected before its first run, it runs at the next time of the new spec.
func TestSpecIsCorrectedBeforeTheFirstRun(t *testing.T) {
	t.Parallel()
	db := database(t)
	for _, hours := range []int{2, 22, 3, 12, 21} {
		due := time.Now().UTC().Truncate(time.Hour).Add(time.Duration(hours) * time.Hour)
		r := newReplica(t, db.Pool(t), "", fmt.Sprintf("0 %d * * *", due.Hour())).run(t, insertRun)
		r.awaitIdle(t, db)
		await(t, db, fmt.Sprint("SELECT last_due IS NULL AND next_due = to_timestamp(", due.Unix(),
			") FROM plexsphere_schedule"))
		r.stop()
	}
}

// S11: The row vanishes while the leader waits for its due time. That one still runs.
func TestVanishedRowKeepsTheDueTimeThatWasAwaited(t *testing.T) {
	t.Parallel()
	db := database(t)
	newReplica(t, db.Pool(t), "", "@every 2s").run(t, insertRun)
	await(t, db, "SELECT last_due IS NOT NULL AND next_due - now() BETWEEN '500 ms' AND '1 s' FROM plexsphere_schedule")
	execute(t, db, "CREATE TABLE gone AS WITH gone AS (DELETE FROM plexsphere_schedule RETURNING next_due) TABLE gone")
	await(t, db, "SELECT count(*) = 1 FROM runs JOIN gone ON due = next_due")
}

// S4: After a small step back of the clock, a frequent job waits only for its stored due time.
func TestSmallClockStepDelaysAJobBriefly(t *testing.T) {
	t.Parallel()
	db := database(t)
	addDue(t, db, "@every 100ms", "invoices")
	execute(t, db, "UPDATE plexsphere_schedule SET next_due = date_trunc('second', now()) + interval '3s'")
	newReplica(t, db.Pool(t), "", "@every 100ms").run(t, insertRun)
	await(t, db, "SELECT count(*) > 0 FROM runs")
}

// S11: Another election has a job of the same name. A standby does not take that row for its own, so its job is still
// new when it leads.
func TestRowOfAnotherElectionDoesNotCount(t *testing.T) {
	t.Parallel()
	db, spec := database(t), "@every 100ms"
	addDue(t, db, spec, "invoices")
	old := newReplica(t, db.Pool(t), "billing", spec).start(t)
	old.awaitLog(t, "lock acquired")
	pool := db.Pool(t)
	r := newReplicaWith(t, leader.Config{Pool: db.Pool(t), Election: "billing", CheckInterval: time.Second}, pool, spec)
	r.run(t, insertRun).awaitThat(t, "a second search", func() bool { return pool.Stat().AcquireCount() > 1 })
	old.stop()
	r.awaitLog(t, leftOut)
}

// S18: A standby says when a job is first due that the leader lacks, until it has seen the row. It never uses the gauge
// of the leader's due time, which the rules remember.
func TestStandbyPublishesTheFirstDueTimeUntilItSeesTheRow(t *testing.T) {
	t.Parallel()
	const gauge = "first_due_timestamp_seconds"
	db, spec := database(t), farDaily()
	web := newReplica(t, db.Pool(t), "", spec).start(t)
	web.awaitLog(t, "lock acquired")
	workers := []*replica{newReplica(t, db.Pool(t), "", spec), newReplica(t, db.Pool(t), "", spec)}
	var firstDue float64
	for _, r := range workers {
		firstDue = r.run(t, insertRun).metric(gauge, "invoices")
		if due := r.metric("due_timestamp_seconds", "invoices"); firstDue < 0 || due != -1 {
			t.Fatalf("a standby says that the job is first due at %f, and due at %f", firstDue, due)
		}
	}
	web.stop()
	await(t, db, fmt.Sprintf("SELECT next_due = to_timestamp(%f) FROM plexsphere_schedule", firstDue))
	for _, r := range workers {
		r.awaitThat(t, "the end of the gauge", func() bool { return r.metric(gauge, "invoices") == -1 })
	}
}

// S18: A leader that has not seen the row says that the job is due now, and nothing else.
func TestLeaderPublishesNoFirstDueTime(t *testing.T) {
	t.Parallel()
	db := database(t)
	r, elector := newStandby(t, db, db.Pool(t), farDaily())
	r.job(t, "invoices", insertRun)
	elector.Lead()
	if first := r.metric("first_due_timestamp_seconds", "invoices"); first != -1 {
		t.Errorf("first due at %f", first)
	}
}

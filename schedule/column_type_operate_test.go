package schedule_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

// yearly returns a replica that notices commands within a second.
func (s storedJobs) yearly() *replica {
	pool := s.Pool(s.t)
	return newReplicaWith(s.t, leader.Config{Pool: pool, CheckInterval: time.Second}, pool, "@yearly")
}

// S20: A pause holds back a run, and ends with the command, in any zone.
func TestPauseAndResumeWorkOnTablesWithoutAZone(t *testing.T) {
	t.Parallel()
	for _, zone := range []string{"America/New_York", "Asia/Tokyo"} {
		t.Run(zone, func(t *testing.T) {
			t.Parallel()
			s := translatedTables(t, bothTables, "timestamp", zone)
			s.addRow("@yearly", "UTC", "'2020-01-01'")
			r := s.yearly()
			_ = s.do(r.Pool, "pause", "")
			_ = s.do(r.Pool, "run", "the job is paused")

			r.run(t, insertRun).awaitLog(t, "job is paused")
			_ = s.do(r.Pool, "resume", "")
			await(t, s.DB, "SELECT count(*) = 1 FROM runs")

			await(t, s.DB, "SELECT ended IS NOT NULL FROM plexsphere_schedule_attempts")
			_ = s.do(r.Pool, "run", "")
			await(t, s.DB, "SELECT count(*) = 2 FROM runs")
		})
	}
}

// S20: The leader notices a command only by a change of commanded_at.
func TestEachCommandChangesATableOfWholeSeconds(t *testing.T) {
	t.Parallel()
	s := translatedTables(t, bothTables, "timestamptz(0)", "UTC")
	s.addRow("@yearly", "UTC", "'2020-01-01'")
	s.exec("CREATE TABLE commands (at timestamptz)")

	pool := s.Pool(t)
	for _, verb := range []string{"pause", "resume", "pause", "resume"} {
		_ = s.do(pool, verb, "")
		s.exec("INSERT INTO commands SELECT commanded_at FROM plexsphere_schedule_attempts")
	}
	s.want("SELECT count(DISTINCT at) = 4 FROM commands")
}

// Half of all times are rounded up, so the commands repeat until the clock has been in such a half.
func TestJobIsNotPausedRightAfterAResume(t *testing.T) {
	t.Parallel()
	s := translatedTables(t, bothTables, "timestamptz(0)", "UTC")
	s.addRow("@yearly", "UTC", "'2020-01-01'")

	pool := s.Pool(t)
	for lateInASecond := 0; lateInASecond < 5; {
		for _, verb := range []string{"pause", "resume", "run"} {
			_ = s.do(pool, verb, "")
		}
		if time.Now().Nanosecond() > 6e8 {
			lateInASecond++
		}
	}
}

// S20: Outside UTC, a whole second stands for the regular due time that follows it soon.
func TestRunNowIsNotRoundedSoThatItReplacesARegularRun(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		columnType, zone string
		dueIn            time.Duration
		problem          string
	}{
		{"timestamptz(0)", "Asia/Tokyo", time.Hour, changedTime},
		{"timestamptz(0)", "Local", time.Hour, changedTime},
		{"timestamptz(0)", "Asia/Tokyo", 5 * time.Hour, ""},
		{"timestamptz(0)", "UTC", time.Hour, ""},
		{"timestamptz", "Asia/Tokyo", time.Hour, ""},
	} {
		zone, err := time.LoadLocation(test.zone)
		if err != nil {
			t.Fatal(err)
		}

		s := translatedTables(t, bothTables, test.columnType, "UTC")
		s.addRow(time.Now().Add(test.dueIn).In(zone).Format("4 15 * * *"), test.zone, "'2100-01-01'")
		_ = s.do(s.Pool(t), "run", test.problem)
		s.want("SELECT (next_due = '2100-01-01Z') = $1 FROM plexsphere_schedule", test.problem != "")
	}
}

// S20: The due time of the last run gets no second run, but a command for an extra run does.
func TestRunNowRunsAJobThatIsDueAtTheTimeOfItsLastRun(t *testing.T) {
	t.Parallel()
	s := translatedTables(t, bothTables, "timestamptz", "UTC")
	s.addRow("@yearly", "UTC", "'2020-01-01', '2020-01-01', '2020-01-01'")

	r := s.yearly()
	_ = s.do(r.Pool, "run", "")
	r.run(t, insertRun)
	await(t, s.DB, "SELECT count(*) = 1 AND min(due) > '2020-01-01Z' FROM runs")

	s.exec("UPDATE plexsphere_schedule SET next_due = last_due")
	r.awaitLog(t, "WARN background job does not repeat the due time of its last run")
	s.want("SELECT count(*) = 1 FROM runs")
}

// S20: The table of attempts can round the due time of an extra run.
func TestRunningJobIsKnownInAttemptsWithALowerPrecision(t *testing.T) {
	t.Parallel()
	for _, precision := range []int{0, 3} {
		t.Run(fmt.Sprint(precision), func(t *testing.T) {
			t.Parallel()
			attempts := strings.ReplaceAll(schedule.AttemptsSQL, "timestamptz", fmt.Sprintf("timestamptz(%d)", precision))
			s := translatedTables(t, schedule.TableSQL, "timestamptz", "UTC")
			s.exec(attempts)
			s.addRow("@yearly", "UTC", "'2020-01-01 00:00:01.654321'")

			r := s.yearly().run(t, func(ctx context.Context, _ time.Time) error {
				<-ctx.Done()
				return ctx.Err()
			})
			awaitJob(t, s.DB, r.Name, inState(jobtable.Running))
			if err := schedule.Remove(t.Context(), r.Pool, s.ref); !errors.Is(err, schedule.ErrRunning) {
				t.Errorf("Remove returns %v", err)
			}

			loseLock(t, s.DB)
			r.awaitLog(t, "repeats an unfinished run")
		})
	}
}

// S16: A command that changes nothing in a row is no error, even if a trigger then skips the write.
func TestCommandsWorkWithATriggerThatSkipsRedundantUpdates(t *testing.T) {
	t.Parallel()
	s := newStoredJobs(t, true)
	for _, table := range []string{jobtable.DueTimes, jobtable.Attempts} {
		s.exec("CREATE TRIGGER z BEFORE UPDATE ON " + table + " FOR EACH ROW EXECUTE FUNCTION " +
			"suppress_redundant_updates_trigger()")
	}

	pool := s.Pool(t)
	for _, verb := range []string{"run", "resume", "pause", "resume", "resume", "skip", "pause"} {
		_ = s.do(pool, verb, "")
	}

	// A trigger that skips a real change must not go unnoticed.
	s.exec(`CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
		CREATE TRIGGER skip BEFORE UPDATE ON plexsphere_schedule_attempts FOR EACH ROW EXECUTE FUNCTION skip()`)
	_ = s.do(pool, "resume", changedTime)
}

// S20: A migration can go on after the repair, and convert its own columns in the zone that it had.
func TestRepairOfTimesKeepsTheZoneOfItsTransaction(t *testing.T) {
	t.Parallel()
	for set, want := range map[string]string{"": "America/Sao_Paulo", "SET TimeZone = 'Asia/Tokyo';": "Asia/Tokyo"} {
		s := translatedTables(t, bothTables, "timestamp", "America/Sao_Paulo")
		s.exec(set + sqlOf(t, jobtable.RepairForTimes(jobtable.DueTimes)) +
			"; CREATE TABLE migration AS SELECT current_setting('TimeZone') AS zone")
		s.want("SELECT zone = $1 FROM migration", want)
	}
}

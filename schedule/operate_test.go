package schedule_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/schedule"
)

func TestOperatorSkipsRunsAndRemovesOneJob(t *testing.T) {
	for _, withAttempts := range []bool{false, true} {
		s := newStoredJobs(t, withAttempts)
		pool := s.Pool(t)
		s.do(pool, "run", "") // keeps the oldest due time, so three are missed below
		next, err := schedule.Skip(t.Context(), pool, s.ref)
		if err != nil || !next.After(time.Now()) || next.Unix()%86_400_000 != 0 {
			t.Fatal(next, err)
		}
		s.want(`SELECT next_due = $1 AND missed = 3 AND last_due IS NULL AND last_success IS NULL
			FROM plexsphere_schedule WHERE name = 'invoices'`, next)
		s.do(pool, "skip", "nothing is due before")
		s.do(pool, "run", "")
		s.want(`SELECT now() - next_due BETWEEN '0' AND '1h' FROM plexsphere_schedule WHERE name = 'invoices'`)
		s.do(pool, "remove", "")
		s.want(`SELECT array_agg(name) = '{other}' AND sum(missed) = 0 FROM plexsphere_schedule`)
		if withAttempts {
			s.want(`SELECT count(*) = 0 FROM plexsphere_schedule_attempts`)
			continue
		}
		s.ref.Name = "other"
		s.do(pool, "pause", "run schedule.AttemptsSQL")
		s.do(pool, "resume", "run schedule.AttemptsSQL")
		s.want(`SELECT to_regclass('plexsphere_schedule_attempts') IS NULL`)
	}
}

func TestOperatorPausesAndResumes(t *testing.T) {
	s := newStoredJobs(t, true)
	pool := s.Pool(t)
	s.do(pool, "resume", "")
	s.want(`SELECT paused_until IS NULL FROM plexsphere_schedule_attempts`)
	if _, err := schedule.Pause(t.Context(), pool, s.ref, 0); err == nil {
		t.Error("a pause of 0s is no error")
	}
	until, err := schedule.Pause(t.Context(), pool, s.ref, 2*time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	s.want(`SELECT paused_until = $1 AND paused_until - now() BETWEEN '1h' AND '2h'
		FROM plexsphere_schedule_attempts`, until)
	s.do(pool, "run", "resume it first")
	s.do(pool, "resume", "")
	s.want(`SELECT now() - paused_until BETWEEN '0' AND '1h' FROM plexsphere_schedule_attempts`)
	s.do(pool, "run", "")
}

func TestOperatorTellsTheLeaderOfEachChange(t *testing.T) {
	s := newStoredJobs(t, true)
	for _, verb := range []string{"run", "pause", "resume", "skip"} {
		s.exec(`UPDATE plexsphere_schedule_attempts SET commanded_at = NULL`)
		s.do(s.Connect(t), verb, "")
		s.want(`SELECT commanded_at IS NOT NULL FROM plexsphere_schedule_attempts WHERE name = 'invoices'`)
	}
}

func TestOperatorSkipsByTheStoredZone(t *testing.T) {
	s := newStoredJobs(t, true)
	pool := s.Pool(t)
	for _, zone := range []string{"Local", "", "Mars/Olympus"} {
		s.exec(`UPDATE plexsphere_schedule SET spec = '0 3 * * *', zone = '` + zone + `'`)
		s.do(pool, "skip", "is unknown here")
	}
	s.exec(`UPDATE plexsphere_schedule SET spec = 'nonsense', zone = 'Asia/Kolkata'`)
	s.do(pool, "skip", `the stored spec "nonsense"`)
	s.exec(`UPDATE plexsphere_schedule SET spec = '0 3 * * *'`)
	s.do(pool, "skip", "")
	s.want(`SELECT (next_due AT TIME ZONE 'UTC')::time = '21:30' FROM plexsphere_schedule WHERE name = 'invoices'`)
}

func TestOperatorRefusesAJobWhoseAttemptGoesOn(t *testing.T) {
	s := newStoredJobs(t, true)
	pool := s.Pool(t)
	s.exec(`INSERT INTO plexsphere_schedule_attempts (election, name, due, began, term)
		SELECT election, name, next_due, now(), 7 FROM plexsphere_schedule`)
	endTerm := s.hold(fmt.Sprintf("SELECT pg_advisory_lock(%s)", lockkey.BackgroundLeader().Term(7)))
	for _, verb := range []string{"run", "skip", "remove"} {
		if err := s.do(pool, verb, "running"); !errors.Is(err, schedule.ErrRunning) {
			t.Errorf("%s: %v is not ErrRunning", verb, err)
		}
	}
	s.want(`SELECT bool_and(commanded_at IS NULL) FROM plexsphere_schedule_attempts`)
	s.do(pool, "pause", "")
	endTerm()
	s.do(pool, "skip", "")
}

// A transaction of NewTx shows in the first table, whatever the second says.
func TestOperatorNeverWaitsForARunningTransaction(t *testing.T) {
	s := newStoredJobs(t, true)
	pool, began := s.Pool(t), make(chan struct{}, 1)
	finish, cancel := context.WithCancel(t.Context())
	defer cancel()
	newReplica(t, s.Pool(t), "", "@every 24000h").run(t, func(ctx context.Context, tx pgx.Tx, due time.Time) error {
		began <- struct{}{}
		<-finish.Done()
		return insertRun(ctx, tx, due)
	})
	<-began
	s.exec(`DELETE FROM plexsphere_schedule_attempts`)
	for _, verb := range []string{"run", "skip", "remove"} {
		s.do(pool, verb, "the job is running")
	}
	s.do(pool, "pause", "")
	s.do(pool, "resume", "")
	cancel()
	await(t, s.DB, "SELECT count(*) = 1 FROM runs")
}

// The leader is about to commit the begin of an attempt.
func TestOperatorSeesAnAttemptThatBeginsMeanwhile(t *testing.T) {
	s := newStoredJobs(t, true)
	s.exec("ALTER DATABASE " + s.Name + " SET default_transaction_isolation = serializable")
	leading, pool := s.Connect(t), s.Pool(t)
	if _, err := leading.Exec(t.Context(), fmt.Sprintf(`BEGIN; SELECT pg_advisory_lock(%s);
		INSERT INTO plexsphere_schedule_attempts (election, name, due, began, term)
		SELECT election, name, next_due, now(), 7 FROM plexsphere_schedule`,
		lockkey.BackgroundLeader().Term(7))); err != nil {
		t.Fatal(err)
	}
	result := make(chan error, 1)
	go func() {
		err := schedule.Remove(t.Context(), pool, s.ref)
		for err != nil && strings.Contains(err.Error(), "55P03") { // the test was slower than the lock timeout
			err = schedule.Remove(t.Context(), pool, s.ref)
		}
		result <- err
	}()
	await(t, s.DB, `SELECT count(*) = 1 FROM pg_stat_activity
		WHERE datname = current_database() AND wait_event_type = 'Lock'`)
	if _, err := leading.Exec(t.Context(), "COMMIT"); err != nil {
		t.Fatal(err)
	}
	if err := <-result; !errors.Is(err, schedule.ErrRunning) {
		t.Errorf("got %v, want ErrRunning", err)
	}
}

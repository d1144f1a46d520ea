package schedule_test

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

// These tests count interruptions. For what becomes of a dead leader's work, see TestLeaderDiesAfterTheWork.

// S14: The wait after crashes grows to an hour, whatever the period. It counts from the stored attempt, and RunNow ends
// it. An attempt from a clock that was ahead holds nothing back.
func TestCrashWaitCountsFromTheStoredAttempt(t *testing.T) {
	t.Parallel()
	db := database(t)
	addDue(t, db, "@every 1s", "waits", "served", "ahead")
	execute(t, db, schedule.AttemptsSQL+`;
		INSERT INTO plexsphere_schedule_attempts (election, name, due, began, interruptions)
		SELECT election, name, next_due, now() - ago::interval, 1000000 FROM plexsphere_schedule
		JOIN (VALUES ('waits', '19.5 min'), ('served', '1h'), ('ahead', '-1 year')) AS v (job, ago) ON job = name`)
	pool := db.Pool(t)
	r := newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: 2 * time.Second}, pool, "@every 1s")
	var calls atomic.Int32
	r.start(t, r.job(t, "served", insertRun), r.job(t, "ahead", insertRun),
		r.job(t, "waits", func(context.Context, time.Time) error { calls.Add(1); return nil }))
	await(t, db, "SELECT count(last_due) = 2 FROM plexsphere_schedule WHERE name <> 'waits'")
	r.awaitLog(t, "crash its process loop=waits")
	line := r.logs.With("loop=waits")[0]
	if !strings.Contains(line, "times=1000001 replica= retry_in=40m") || calls.Load() > 0 {
		t.Errorf("%d calls; %s", calls.Load(), line)
	}
	if err := schedule.RunNow(t.Context(), pool, schedule.Ref{Name: "waits"}); err != nil {
		t.Fatal(err)
	}
	r.awaitThat(t, "the job runs", func() bool { return calls.Load() > 0 })
}

// S14: The record of a clean stop arrives while the job waits for its turn on the next leader. No interruption counts.
func TestLateRecordOfAStopStillCounts(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "first", "second")
	execute(t, db, `INSERT INTO plexsphere_schedule_attempts (election, name, due, began, interruptions)
		SELECT election, name, next_due, now() - interval '1h', 2 FROM plexsphere_schedule`)
	r := newReplica(t, db.Pool(t), "", "@yearly")
	var calls atomic.Int32
	finish := make(chan struct{})
	work := func(context.Context, time.Time) error {
		if calls.Add(1) == 1 {
			select {
			case <-finish:
				return nil
			case <-t.Context().Done():
			}
		}
		<-t.Context().Done()
		return nil
	}
	r.start(t, r.job(t, "first", work), r.job(t, "second", work))
	r.awaitThat(t, "one runs", func() bool { return calls.Load() == 1 && len(r.logs.With(keepsBeingInterrupted)) == 2 })
	execute(t, db, "UPDATE plexsphere_schedule_attempts SET ended = now() WHERE interruptions = 2")
	close(finish)
	r.awaitThat(t, "the other runs", func() bool { return calls.Load() == 2 })
	await(t, db, "SELECT failures = 0 AND interruptions = 2 FROM plexsphere_schedule_attempts WHERE ended IS NULL")
}

// S14: A run that repeats an unfinished one is logged, but neither a first run nor a retry is.
func TestRepeatedRunIsLogged(t *testing.T) {
	t.Parallel()
	const repeats = "repeats an unfinished run"

	for cause, cut := range map[string]func(*testing.T, *pgtest.DB, *replica){
		"crashed or lost the lock": func(t *testing.T, db *pgtest.DB, r *replica) {
			t.Helper()
			loseLock(t, db)
			r.awaitLog(t, "lock lost")
		},
		"stopped or stepped down": func(*testing.T, *pgtest.DB, *replica) {},
	} {
		t.Run(cause, func(t *testing.T) {
			t.Parallel()
			db := database(t)
			start := func(name string, work func(context.Context, time.Time) error) *replica {
				pool := db.Pool(t)
				election := leader.Config{Pool: pool, Name: name, CheckInterval: 2 * time.Second}
				r := newReplicaWith(t, election, pool, farDaily())
				r.drain = time.Millisecond // the first run ends only when it is cancelled
				return r.run(t, work)
			}
			addDue(t, db, farDaily(), "invoices")
			execute(t, db, "UPDATE plexsphere_schedule SET next_due = '2020-01-02 12:00Z'")

			var calls atomic.Int32
			first := start("api-1", func(ctx context.Context, _ time.Time) error {
				if calls.Add(1) == 1 {
					return errors.New("no tax rate")
				}
				<-ctx.Done()
				return ctx.Err()
			})
			first.awaitThat(t, "the retry runs", func() bool { return calls.Load() == 2 })
			early := first.logs.With(repeats)
			cut(t, db, first)
			first.stop()

			second := start("api-2", func(context.Context, time.Time) error { return nil })
			await(t, db, "SELECT count(last_due) = 1 FROM plexsphere_schedule")

			lines := append(first.logs.With(repeats), second.logs.With(repeats)...)
			want := regexp.MustCompile(`INFO.* loop=invoices due=2020-01-02.* begun_by=api-1 .*` + cause)
			if len(early) > 0 || len(lines) == 0 || !want.MatchString(lines[0]) {
				t.Errorf("before the end of the term: %q\nin all: %q", early, lines)
			}
		})
	}
}

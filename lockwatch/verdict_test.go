package lockwatch_test

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

func awaitVerdict(t *testing.T, w *lockwatch.Watcher, want lockwatch.Verdict) {
	t.Helper()
	await(t, w, string(want), func(s lockwatch.Snapshot) bool {
		return len(s.Locks) == 1 && s.Locks[0].Verdict == want
	})
}

func TestSessionLeadsWhileItSendsHeartbeats(t *testing.T) {
	db := pgtest.Database(t)
	cfg := leaderLock(db.DSN)
	cfg.CheckInterval = 100 * time.Millisecond
	conn := db.Connect(t)
	exec(t, conn, "SELECT pg_try_advisory_lock(1886156915, 1)")
	w, _ := run(t, cfg)
	awaitVerdict(t, w, lockwatch.VerdictSilent)
	await(t, w, "a long gap", func(s lockwatch.Snapshot) bool { return s.Locks[0].OpenGap.Length > 2*cfg.CheckInterval })
	await(t, w, "a leader after the gap", func(s lockwatch.Snapshot) bool {
		exec(t, conn, "SELECT 1")
		lock := s.Locks[0]
		return lock.Verdict == lockwatch.VerdictLeads && lock.Gaps > 0 && lock.LastGap.Cause == lockwatch.VerdictSilent
	})
}

// Somebody took the lock through a pool, which then lent the session to the application.
func TestSessionThatServesTheApplicationDoesNotLead(t *testing.T) {
	db := pgtest.Database(t)
	conn, w := db.Connect(t), newWatcher(t, leaderLock(db.DSN))
	exec(t, conn, "CREATE TABLE orders (); "+takeLock)
	for sql, want := range map[string]lockwatch.Verdict{
		"select * from orders":             lockwatch.VerdictNoReplica,
		"COMMIT":                           lockwatch.VerdictNoReplica,
		"SELECT 1":                         lockwatch.VerdictLeads,
		"SET idle_session_timeout = 60000": lockwatch.VerdictLeads,
		"SELECT FROM pg_locks":             lockwatch.VerdictLeads,
	} {
		exec(t, conn, sql)
		if s, err := w.Poll(t.Context()); err != nil || s.Locks[0].Verdict != want {
			t.Errorf("after %s: %+v, %v; want %s", sql, s.Locks, err, want)
		}
	}
}

// A transaction of the replica's own term is no reason to wait.
func TestReplicaThatWaitsForAnOldTransactionDoesNotLead(t *testing.T) {
	db := pgtest.Database(t)
	guard := fmt.Sprintf("BEGIN; SELECT pg_advisory_xact_lock_shared(%v)", lockkey.BackgroundLeader().Barrier())
	conn := db.Connect(t)
	exec(t, conn, guard)
	pool, err := pgxpool.New(t.Context(), db.DSN)
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	elector, err := leader.New(leader.Config{Pool: pool, CheckInterval: time.Hour, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() { _ = elector.Run(ctx) })

	w, _ := watch(t, db.DSN)
	awaitVerdict(t, w, lockwatch.VerdictWaiting)
	exec(t, conn, "COMMIT")
	pgtest.Eventually(t, patience, "the replica leads", func() (bool, string) { return elector.IsLeader(), "" })
	exec(t, conn, guard)
	if s, err := newWatcher(t, leaderLock(db.DSN)).Poll(ctx); err != nil || !s.Locks[0].Verdict.Leads() {
		t.Errorf("%+v, %v; want a leader", s.Locks, err)
	}
}

func TestFreeLockExpiresWhileReadingsAreDelayed(t *testing.T) {
	cfg := leaderLock(pgtest.Database(t).DSN)
	cfg.MaxDutyCycle = 1e-7
	w, _ := run(t, cfg)
	s := await(t, w, "the reading expires", func(s lockwatch.Snapshot) bool {
		return s.Interval > time.Minute && s.Locks[0].Expired
	})
	if lock := s.Locks[0]; s.Err != nil || lock.Known || lock.Verdict != "" {
		t.Errorf("%+v, want an unknown lock on a target that is up", s)
	}
}

func TestStalledServerDoesNotDelayLaterPolls(t *testing.T) {
	db := pgtest.Database(t)
	cfg := leaderLock(db.DSN)
	cfg.MaxDutyCycle, cfg.PollTimeout = lockwatch.DefaultMaxDutyCycle, patience
	w, stall, observer := newWatcher(t, cfg), db.Connect(t), db.Connect(t)
	var s lockwatch.Snapshot
	for range 2 {
		exec(t, stall, "BEGIN; LOCK pg_locks")
		var polling sync.WaitGroup
		polling.Go(func() { s, _ = w.Poll(t.Context()) })
		pgtest.Eventually(t, patience, "the reading has waited", func() (waited bool, _ string) {
			err := observer.QueryRow(t.Context(), `SELECT true FROM pg_stat_activity WHERE datname = current_database()
				AND wait_event = 'relation' AND query_start < now() - interval '0.5 s'`).Scan(&waited)
			return waited, fmt.Sprint(err)
		})
		exec(t, stall, "COMMIT")
		polling.Wait()
	}
	if s.Err != nil || s.Interval > 5*time.Second {
		t.Errorf("next poll after %v, error %v", s.Interval, s.Err)
	}
}

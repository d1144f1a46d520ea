package testapp

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

const maxWait = 30 * time.Second

func TestMain(m *testing.M) { pgtest.Main(m) }

func TestServerSeesTheJobAtThePointWhereItIsHeld(t *testing.T) {
	db := pgtest.Database(t)
	s, admin, logger := NewService(t, db.DSN), db.Connect(t), slog.New(slog.DiscardHandler)
	pool := db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.Tracer = s.Address.Tracer() })
	elector, err := leader.New(leader.Config{Pool: pool, Logger: logger})
	if err != nil {
		t.Fatal(err)
	}
	app := &App{
		Name: "a", Service: s.Address, Elector: elector, Pool: pool, Every: time.Millisecond, Logger: logger,
		Updated: func(context.Context, pgx.Tx, int64) error { return nil }, Committed: func(int64) {},
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = elector.Run(t.Context()) })
	running.Go(func() { app.Run(t.Context()) })
	for point, want := range map[Point]string{
		InTransaction: "idle in transaction: UPDATE counters%",
		AfterGuard:    "idle in transaction: %pg_try_advisory_xact_lock_shared%idle_in_transaction_session_timeout%",
		InCommit:      "active: commit",
	} {
		release, err := s.Hold(t.Context(), point, maxWait)
		if err != nil {
			t.Fatal(err)
		}
		var sessions int
		err = admin.QueryRow(t.Context(), `SELECT count(*) FROM pg_stat_activity
			WHERE datname = current_database() AND state || ': ' || query LIKE $1`, want).Scan(&sessions)
		if err != nil || sessions != 1 {
			t.Errorf("%s: %d sessions are %q, want 1: %v", point, sessions, want, err)
		}
		before := s.Store.Last()
		release()
		pgtest.Eventually(t, maxWait, "the job goes on", func() (bool, string) { return s.Store.Last() != before, "" })
	}
}

func TestRowAndStoreNoticeALowerFence(t *testing.T) {
	db := pgtest.Database(t)
	s, conn := NewService(t, db.DSN), db.Connect(t)
	for _, fence := range []int{5, 5, 4, 6} {
		if err := s.Address.post(t.Context(), fmt.Sprint("/store/a/", fence)); (err != nil) != (fence == 4) {
			t.Errorf("fence %d: %v", fence, err)
		}
		if _, err := conn.Exec(t.Context(), increment, s.Address.Row, fence); err != nil {
			t.Fatal(err)
		}
	}
	if committed, late, err := s.Count(t.Context()); committed != 4 || late != 1 || err != nil {
		t.Errorf("%d of %d are late, want 1 of 4: %v", late, committed, err)
	}
}

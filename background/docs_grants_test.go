package background_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

const revokeCatalog = `REVOKE ALL ON ALL TABLES IN SCHEMA pg_catalog FROM PUBLIC;
	REVOKE ALL ON FUNCTION pg_terminate_backend, pg_lock_status, pg_stat_get_activity, pg_prepared_xact FROM PUBLIC`

// With the grants of docs/before-you-deploy.md, a plain role takes over, ends the old leader's transaction, and commits
// its own.
func TestElectionNeedsOnlyTheListedPartsOfTheCatalog(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	admin := db.Connect(t)
	grants := strings.ReplaceAll(manual.Block(t, "sql", "pg_prepared_xacts TO"), "plexsphere", db.Name)
	if _, err := admin.Exec(t.Context(), "CREATE USER "+db.Name+"; "+revokeCatalog+"; "+grants); err != nil {
		t.Fatal(err)
	}

	pool := db.Pool(t, func(c *pgxpool.Config) {
		c.ConnConfig.User = db.Name
		c.MaxConns = 10
	})
	inTerm := func(interval time.Duration, work func(pgx.Tx) error) error {
		r := newReplica(t, background.Config{Pool: pool, CheckInterval: interval}).run(t)
		pgtest.Eventually(t, 30*time.Second, "the replica leads", func() (bool, string) {
			return r.IsLeader(), strings.Join(r.logs.With(""), "\n")
		})
		err := errors.New("the work has not run")
		_, _ = r.Do(t.Context(), func(ctx context.Context) error {
			err = leader.BeginFunc(ctx, pool, work)
			return nil
		})
		return err
	}

	// The old leader checks so rarely that it does not notice the loss of its lock.
	err := inTerm(time.Hour, func(old pgx.Tx) error {
		// The transaction begins only with its first statement.
		if _, err := old.Exec(t.Context(), "SELECT 1"); err != nil {
			t.Error(err)
		}
		if _, err := admin.Exec(t.Context(), `SELECT pg_terminate_backend(pid) FROM pg_locks JOIN pg_stat_activity USING (pid)
			WHERE datname = current_database() AND (classid, objid, objsubid) = (1886156915, 1, 2)`); err != nil {
			t.Error(err)
		}
		if err := inTerm(time.Second, func(pgx.Tx) error { return nil }); err != nil {
			t.Error(err)
		}
		pgtest.Eventually(t, 30*time.Second, "the old leader's transaction is ended", func() (bool, string) {
			_, err := old.Exec(t.Context(), "SELECT 1")
			return err != nil, "it still answers"
		})
		return nil
	})
	if err == nil {
		t.Error("the old leader has committed")
	}
}

package leader

import (
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// R29: A new leader ends a session that is in the transaction that it saw twice. It spares a session that has begun
// another transaction meanwhile, and does not say that it cannot end that one.
func TestPostgresSuccessorSparesTheNextTransactionOfASession(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	s := newStatements(Config{CheckInterval: time.Second}.withDefaults())
	e := &runner{statements: s, held: &session{conn: db.Connect(t).PgConn()}}
	blocking := db.Connect(t)
	begin := func() pgx.Tx {
		t.Helper()
		tx, err := blocking.Begin(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := tx.Exec(t.Context(), "SELECT pg_advisory_xact_lock_shared("+s.barrier+")"); err != nil {
			t.Fatal(err)
		}
		return tx
	}
	look := func() holder {
		t.Helper()
		blockers, err := e.held.lookForHolders(t.Context(), s.blockers())
		if err != nil || len(blockers) != 1 || blockers[0].pid != blocking.PgConn().PID() {
			t.Fatalf("blockers %v, %v; want session %d", blockers, err, blocking.PgConn().PID())
		}
		return blockers[0]
	}
	tx := begin()
	seen := look()
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	tx = begin()
	if !e.endBlocker(t.Context(), seen) {
		t.Error("the new leader would warn of a transaction that has ended")
	}
	if _, err := tx.Exec(t.Context(), "SELECT 1"); err != nil {
		t.Errorf("the next transaction of the session: %v", err)
	}

	next := []holder{look()}
	if left := e.endBlockers(t.Context(), next, []holder{seen}); !slices.Equal(left, next) {
		t.Errorf("%v are left, want the transaction that the new leader has seen only once", left)
	}
	if _, err := tx.Exec(t.Context(), "SELECT 1"); err != nil {
		t.Fatalf("the transaction that the new leader has seen only once: %v", err)
	}

	if left := e.endBlockers(t.Context(), []holder{look()}, next); len(left) > 0 {
		t.Error("the session was not ended")
	}
	if _, err := tx.Exec(t.Context(), "SELECT 1"); err == nil {
		t.Error("the session goes on in the transaction that the new leader saw")
	}
}

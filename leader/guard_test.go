package leader_test

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// guarded is a database with a table for rows of background work.
func guarded(t *testing.T) *pgtest.DB {
	t.Helper()
	db := pgtest.Database(t)
	if _, err := db.Connect(t).Exec(t.Context(), "CREATE TABLE work (id int)"); err != nil {
		t.Fatal(err)
	}
	return db
}

// requireRows fails unless the table has that many rows.
func requireRows(t *testing.T, db *pgtest.DB, want int) {
	t.Helper()
	var got int
	if err := db.Connect(t).QueryRow(t.Context(), "SELECT count(*) FROM work").Scan(&got); err != nil || got != want {
		t.Errorf("%d rows, %v; want %d", got, err, want)
	}
}

func insert(ctx context.Context) func(pgx.Tx) error {
	return func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, "INSERT INTO work VALUES (1)")
		return err
	}
}

// R28: the leader's transaction commits. That of a leader whose session has ended does not, though it does not know
// yet.
func TestPostgresGuardRefusesTheTransactionOfAReplacedLeader(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	admin := db.Connect(t)
	ctx := termOf(t, newReplica(t, db.Pool(t), maxWait).run(t))
	if err := leader.BeginFunc(ctx, db.Pool(t), insert(ctx)); err != nil {
		t.Fatal(err)
	}
	requireRows(t, db, 1)

	if _, err := admin.Exec(t.Context(), "SELECT pg_terminate_backend($1, 5000)",
		int32(awaitHolder(t, admin))); err != nil {
		t.Fatal(err)
	}
	if err := leader.BeginFunc(ctx, db.Pool(t), insert(ctx)); !errors.Is(err, leader.ErrLeadershipLost) {
		t.Errorf("BeginFunc after the end of the leader's session: %v", err)
	}

	// A caller that ignores the error commits nothing.
	tx := openWrite(t, db.Pool(t), pgx.TxOptions{})
	if err := leader.Guard(ctx, tx); !errors.Is(err, leader.ErrLeadershipLost) {
		t.Errorf("Guard: %v", err)
	}
	if err := tx.Commit(t.Context()); !errors.Is(err, pgx.ErrTxCommitRollback) {
		t.Errorf("Commit after a refusal: %v", err)
	}
	requireRows(t, db, 1)
}

// R46: dev/sqldrivers has the other tests of BeginFuncSQL, with each driver.
func TestPostgresBeginFuncSQLCommitsOnlyInItsTerm(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	ctx := context.WithoutCancel(termOf(t, r)) // as on a replica that has not noticed the end of its term
	handle := stdlib.OpenDBFromPool(db.Pool(t))
	defer handle.Close()
	write := func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, "INSERT INTO work VALUES (1)")
		return err
	}

	if err := leader.BeginFuncSQL(t.Context(), handle, nil, write); !errors.Is(err, leader.ErrNoTerm) {
		t.Errorf("without a term: %v", err)
	}
	if err := leader.BeginFuncSQL(ctx, handle, nil, write); err != nil {
		t.Errorf("in the term: %v", err)
	}
	r.stopped()
	if err := leader.BeginFuncSQL(ctx, handle, nil, write); !errors.Is(err, leader.ErrLeadershipLost) {
		t.Errorf("after the term: %v", err)
	}
	requireRows(t, db, 1)
}

// R28: the same through database/sql.
func TestPostgresGuardWorksWithDatabaseSQL(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	ctx := termOf(t, r)
	handle := stdlib.OpenDBFromPool(db.Pool(t))
	defer handle.Close()
	write := func() error {
		tx, err := handle.BeginTx(t.Context(), &sql.TxOptions{Isolation: sql.LevelSerializable})
		if err != nil {
			return err
		}
		defer func() { _ = tx.Rollback() }()
		if _, err := tx.ExecContext(t.Context(), "INSERT INTO work VALUES (1)"); err != nil {
			return err
		}
		return errors.Join(leader.GuardSQL(ctx, tx), tx.Commit())
	}
	if err := write(); err != nil {
		t.Fatal(err)
	}
	r.stopped()
	if err := write(); !errors.Is(err, leader.ErrLeadershipLost) {
		t.Errorf("a transaction after the end of the term: %v", err)
	}
	requireRows(t, db, 1)
}

// R28: misuse is told apart from a lost term.
func TestPostgresGuardNamesItsMisuse(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	if err := leader.BeginFunc(t.Context(), db.Pool(t), insert(t.Context())); !errors.Is(err, leader.ErrNoTerm) {
		t.Errorf("with a context of no term: %v", err)
	}
	term := termOf(t, newReplica(t, db.Pool(t), maxWait).run(t))
	elsewhere := guarded(t)
	if err := leader.BeginFunc(term, elsewhere.Pool(t), insert(term)); !errors.Is(err, leader.ErrOtherDatabase) {
		t.Errorf("in another database: %v", err)
	}
	requireRows(t, elsewhere, 0)
}

// R28: If the function has ignored a failed statement, the error says so. Both repairs that it names work.
func TestPostgresGuardNamesAnIgnoredError(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	term := termOf(t, r)

	const divisionByZero, failedTransaction = "22012", "25P02"
	require := func(name string, err error, code string, hints int) {
		t.Helper()
		server, ok := errors.AsType[*pgconn.PgError](err)
		if !ok || server.Code != code || strings.Count(err.Error(), "an earlier statement of yours") != hints {
			t.Errorf("%s: %v", name, err)
		}
	}
	fail := func(tx pgx.Tx) error {
		_, err := tx.Exec(term, "INSERT INTO work VALUES (1 / 0)")
		return err
	}

	err := leader.BeginFunc(term, r.pool, func(tx pgx.Tx) error {
		_ = fail(tx)
		return nil
	})
	require("ignored before the guard", err, failedTransaction, 1)

	err = leader.BeginFunc(term, r.pool, func(tx pgx.Tx) error {
		_ = fail(tx)
		return insert(term)(tx)
	})
	require("ignored before another statement", err, failedTransaction, 1)

	handle := stdlib.OpenDBFromPool(db.Pool(t))
	defer handle.Close()
	sqlTx, err := handle.BeginTx(term, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, _ = sqlTx.ExecContext(term, "SELECT 1 / 0")
	require("ignored before GuardSQL", leader.GuardSQL(term, sqlTx), failedTransaction, 1)
	_ = sqlTx.Rollback()

	require("returned", leader.BeginFunc(term, r.pool, fail), divisionByZero, 0)

	if err := leader.BeginFunc(term, r.pool, func(tx pgx.Tx) error {
		_ = pgx.BeginFunc(term, tx, fail)
		return insert(term)(tx)
	}); err != nil {
		t.Errorf("in a savepoint: %v", err)
	}
	requireRows(t, db, 1)
}

// R29: a leader that was granted the lock waits for a guarded transaction of its predecessor, and leads when that has
// ended.
func TestPostgresSuccessorWaitsForAnOpenGuardedTransaction(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	first := newReplica(t, db.Pool(t), maxWait).run(t)
	slow := db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.RuntimeParams["application_name"] = "slow" })
	tx := openGuarded(t, termOf(t, first), slow)
	second := newReplica(t, db.Pool(t), time.Second).run(t)
	first.stopped()
	if line := awaitWait(t, second); !strings.Contains(line, "(slow)") {
		t.Errorf("%q does not name the session", line)
	}
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	awaitLeader(t, second)
	requireRows(t, db, 1)
}

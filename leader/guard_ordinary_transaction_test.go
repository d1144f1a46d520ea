package leader_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

type beginner = interface {
	BeginTx(ctx context.Context, options pgx.TxOptions) (pgx.Tx, error)
}

// R34: A transaction that begins with settings or a lock is no rollback in the server's statistics.
func TestPostgresSettingsCauseNoRollback(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	term, pool := termOf(t, r), db.Pool(t)
	for _, first := range []string{"SET LOCAL lock_timeout = 1000", "SET TRANSACTION DEFERRABLE", "LOCK work"} {
		if err := leader.BeginFunc(term, pool, executing(term, first, "INSERT INTO work VALUES (1)")); err != nil {
			t.Fatal(err)
		}
	}
	pool.Close() // a backend reports its transactions and its rows when it ends
	const ours = " FROM pg_stat_database WHERE datname = current_database()"
	awaitTrue(t, db, "SELECT n_tup_ins = 3 FROM pg_stat_user_tables WHERE relname = 'work'")
	var rollbacks int
	if err := r.pool.QueryRow(term, "SELECT xact_rollback"+ours).Scan(&rollbacks); err != nil || rollbacks != 0 {
		t.Errorf("%d rollbacks, %v", rollbacks, err)
	}
}

// R34: Until its first statement, a transaction has no snapshot.
func TestPostgresSnapshotDatesFromTheFirstStatement(t *testing.T) {
	t.Parallel()
	db := withRow(t)
	term := termOf(t, newReplica(t, db.Pool(t), maxWait).run(t))
	pool := db.Pool(t, func(c *pgxpool.Config) {
		c.ConnConfig.RuntimeParams["default_transaction_isolation"] = "repeatable read"
	})
	ctx, cancel := context.WithTimeout(term, maxWait)
	defer cancel()
	for _, elsewhere := range []string{updateRow, "CREATE INDEX CONCURRENTLY ON work (id)"} {
		if err := leader.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
			_, err := pool.Exec(ctx, elsewhere)
			return errors.Join(err, executing(ctx, updateRow)(tx))
		}); err != nil {
			t.Errorf("after %s: %v", elsewhere, err)
		}
	}
}

// R34: SET TRANSACTION can follow each statement that it follows in any other transaction, and those keep their effect.
func TestPostgresIsolationCanFollowALock(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	term := termOf(t, r)
	var got string
	err := leader.BeginFunc(term, r.pool, func(tx pgx.Tx) error {
		return errors.Join(executing(term, "SET LOCAL lock_timeout = '7s'", "LOCK work", "NOTIFY events",
			"SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")(tx),
			tx.QueryRow(term, `SELECT concat_ws(', ', current_setting('transaction_isolation'),
				current_setting('lock_timeout'), mode) FROM pg_locks
				WHERE pid = pg_backend_pid() AND relation = 'work'::regclass`).Scan(&got))
	})
	if want := "serializable, 7s, AccessExclusiveLock"; err != nil || got != want {
		t.Errorf("%q, %v; want %q", got, err, want)
	}
}

// committing inserts a row and commits, as code does that was written for a transaction of its own.
func committing(ctx context.Context, meanwhile func(), result *error) func(pgx.Tx) error {
	return func(tx pgx.Tx) error {
		defer func() { _ = tx.Rollback(ctx) }()
		if err := insert(ctx)(tx); err != nil {
			return err
		}
		meanwhile()
		*result = tx.Commit(ctx)
		return nil
	}
}

// R39: Commit inside the function commits once, and BeginFunc reports that.
func TestPostgresCommitInsideTheFunctionSucceeds(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	r, fake := newReplica(t, db.Pool(t), maxWait).run(t), &leadertest.Elector{}
	fake.Lead()
	term := termOf(t, r)
	fakeTerm, cancel, _ := fake.Term(t.Context())
	defer cancel()
	var result error
	work := committing(t.Context(), func() {}, &result)
	for i, db := range []beginner{r.pool, db.Connect(t), struct{ *pgxpool.Pool }{r.pool}} {
		if err := leader.BeginFunc(term, db, work); err != nil || result != nil {
			t.Errorf("db %d: BeginFunc = %v, Commit = %v", i, err, result)
		}
	}
	if err := leader.BeginFunc(fakeTerm, r.pool, work); err != nil || result != nil {
		t.Errorf("with a fake elector: BeginFunc = %v, Commit = %v", err, result)
	}
	late := errors.New("no mail was sent")
	err := leader.BeginFunc(term, r.pool, func(tx pgx.Tx) error { return errors.Join(work(tx), late) })
	if !errors.Is(err, late) || !strings.Contains(err.Error(), "has committed") {
		t.Errorf("BeginFunc = %v, want the function's error and the news of the commit", err)
	}
	requireRows(t, db, 5)
}

// R39: Commit inside the function runs the guard, even if nobody has ended the transaction's session.
func TestPostgresCommitInsideTheFunctionIsGuarded(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	var result error
	err := leader.BeginFunc(termOf(t, r), r.pool, committing(t.Context(), r.stopped, &result))
	if !errors.Is(err, leader.ErrLeadershipLost) || !errors.Is(result, leader.ErrLeadershipLost) {
		t.Errorf("BeginFunc = %v, Commit = %v; want ErrLeadershipLost", err, result)
	}
	requireRows(t, db, 0)
}

// R39: SQL that ends the transaction is an error, whatever follows it. A savepoint does not end it.
func TestPostgresSQLThatEndsTheTransactionIsReported(t *testing.T) {
	t.Parallel()
	db := withRow(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	term := termOf(t, r)
	for script, isReported := range map[string]bool{
		"BEGIN; " + updateRow + "; COMMIT":               true,
		"BEGIN; " + updateRow + "; COMMIT; SELECT 1 / 0": true,
		updateRow + "; ROLLBACK":                         true,
		"COMMIT AND CHAIN; INSERT INTO work VALUES (1)":  true,
		"ROLLBACK; BEGIN; INSERT INTO work VALUES (1)":   true,
		"SAVEPOINT a; " + updateRow + "; ROLLBACK TO a":  false,
	} {
		for _, db := range []beginner{r.pool, struct{ *pgxpool.Pool }{r.pool}} {
			err := leader.BeginFunc(term, db, executing(term, script))
			if strings.Contains(fmt.Sprint(err), "has ended the transaction") != isReported || (err != nil) != isReported {
				t.Errorf("%s: %v", script, err)
			}
		}
	}
	requireRows(t, db, 1)
}

// The statements of the application have the same index in each transaction of the scripted server.
func TestScriptedTransactionOmitsTheMark(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		r := newReplica(t, server.Client("a").Pool(t), interval).run(t)
		synctest.Wait()
		var got []string
		server.ObserveCommits(func(tx leadertest.Transaction) { got = tx.Statements })
		server.Script("LOCK work", "")
		for _, want := range [][]string{{"SELECT 1"}, {"SET LOCAL lock_timeout = 1", "SELECT 1"}, {"LOCK work"}} {
			_, err := r.Do(t.Context(), func(term context.Context) error {
				return leader.BeginFunc(term, r.pool, executing(term, want...))
			})
			if err != nil || len(got) != len(want)+1 || !slices.Equal(got[:len(want)], want) {
				t.Errorf("%q, %v; want %q and the guard", got, err, want)
			}
		}
	})
}

// R34: A statement whose own context has ended is not sent, and the transaction goes on.
func TestPostgresFirstStatementWithAnEndedContextSpoilsNothing(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	term := termOf(t, r)
	ended, cancel := context.WithCancel(term)
	cancel()
	if err := leader.BeginFunc(term, r.pool, func(tx pgx.Tx) error {
		_ = insert(ended)(tx)
		return insert(term)(tx)
	}); err != nil {
		t.Error(err)
	}
	requireRows(t, db, 1)
}

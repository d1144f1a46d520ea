package leader_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// waits is the log line of a new leader that waits for its term.
const waits = "INFO background leader waits for transactions of earlier terms"

// termOf returns a context of the current term of r that does not end with the term. It is what a leader has that does
// not notice that it was replaced.
func termOf(t *testing.T, r *replica) context.Context {
	t.Helper()
	awaitLeader(t, r)
	ctx, cancel, leads := r.Term(t.Context())
	if !leads {
		t.Fatalf("the replica no longer leads; log:\n%s", strings.Join(r.logs.With(""), "\n"))
	}
	t.Cleanup(cancel)
	return context.WithoutCancel(ctx)
}

// openGuarded writes a row in a transaction that passes the guard and stays open.
func openGuarded(t *testing.T, term context.Context, pool *pgxpool.Pool) pgx.Tx {
	t.Helper()
	tx := openWrite(t, pool, pgx.TxOptions{})
	if err := leader.Guard(term, tx); err != nil {
		t.Fatal(err)
	}
	return tx
}

// openWrite writes a row in a transaction that stays open.
func openWrite(t *testing.T, pool *pgxpool.Pool, options pgx.TxOptions) pgx.Tx {
	t.Helper()
	tx, err := pool.BeginTx(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second) // a test may have cut the network
		defer cancel()
		_ = tx.Rollback(ctx)
	})
	if err := insert(t.Context())(tx); err != nil {
		t.Fatal(err)
	}
	return tx
}

// awaitWait waits until the replica has the lock and waits for its term. It returns the log line.
func awaitWait(t *testing.T, r *replica) string {
	t.Helper()
	var lines []string
	pgtest.Eventually(t, maxWait, "the replica waits for its term", func() (bool, string) {
		if r.IsLeader() {
			t.Fatal("the replica leads while a transaction of an earlier term can commit")
		}
		lines = r.logs.With(waits)
		return len(lines) > 0, strings.Join(r.logs.With(""), "\n")
	})
	return lines[0]
}

// stopped stops the replica and waits until it has given the lock back.
func (r *replica) stopped() {
	r.stop()
	<-r.returned
}

// R29: Replicas that were replaced and do not notice cannot delay the next leader, however many transactions they send.
// None of their rows is added after its term has begun.
func TestPostgresLateTransactionsDoNotDelayTheSuccessor(t *testing.T) {
	t.Parallel()
	const writers = 20
	db := guarded(t)
	first := newReplica(t, db.Pool(t), maxWait).run(t)
	term := termOf(t, first)
	late := db.Pool(t, func(c *pgxpool.Config) { c.MaxConns = writers })
	ctx, stop := context.WithCancel(term)
	var running sync.WaitGroup
	var committed, refused atomic.Int64
	for range writers {
		running.Go(func() {
			for ctx.Err() == nil {
				switch err := leader.BeginFunc(ctx, late, insert(ctx)); {
				case err == nil:
					committed.Add(1)
				case errors.Is(err, leader.ErrLeadershipLost):
					refused.Add(1)
				case ctx.Err() == nil:
					t.Error(err)
				}
			}
		})
	}
	defer running.Wait()
	defer stop()
	counts := func() string { return fmt.Sprintf("%d committed, %d refused", committed.Load(), refused.Load()) }
	pgtest.Eventually(t, maxWait, "each writer has committed", func() (bool, string) {
		return committed.Load() > writers, counts()
	})
	first.stopped()
	second := newReplica(t, db.Pool(t), shortInterval).run(t)
	awaitLeader(t, second)
	var before, after int
	count := func(rows *int) {
		if err := second.pool.QueryRow(t.Context(), "SELECT count(*) FROM work").Scan(rows); err != nil {
			t.Fatal(err)
		}
	}
	count(&before)
	begin := refused.Load()
	pgtest.Eventually(t, maxWait, "100 more transactions are refused", func() (bool, string) {
		return refused.Load() > begin+100, counts()
	})
	count(&after)
	if before != after {
		t.Errorf("%d rows of the first leader were added in the second one's term", after-before)
	}
	if lines := second.logs.With(waits); len(lines) != 0 {
		t.Errorf("late transactions delayed the second leader: %q", lines)
	}
}

// R29: If a new leader is killed while it waits, another replica gets the lock at once, though the transaction for
// which it waited is still open.
func TestPostgresKilledSuccessorFreesTheLock(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	admin := db.Connect(t)
	first := newReplica(t, db.Pool(t), maxWait).run(t)
	tx := openGuarded(t, termOf(t, first), db.Pool(t))
	first.stopped()
	process := startProcess(t, db.DSN)
	waiting := awaitHolder(t, admin)
	third := newReplica(t, db.Pool(t), shortInterval).run(t)
	if err := process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	awaitWait(t, third)
	if got := awaitHolder(t, admin); got == waiting {
		t.Errorf("backend %d of the killed process still holds the lock", got)
	}
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	awaitLeader(t, third)
	requireRows(t, db, 1)
}

// R29: The wait of a new leader takes part in no deadlock. CREATE INDEX CONCURRENTLY waits only for the transactions
// that write to its table, and an application without the guard writes as usual.
func TestPostgresWaitingSuccessorBlocksNobody(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	admin := db.Connect(t)
	first := newReplica(t, db.Pool(t), maxWait).run(t)
	tx := openGuarded(t, termOf(t, first), db.Pool(t))
	// pgx leaves the result of the guard open, and with it a snapshot, until the next statement or the commit.
	if _, err := tx.Exec(t.Context(), "SELECT 1"); err != nil {
		t.Fatal(err)
	}
	first.stopped()
	second := newReplica(t, db.Pool(t), maxWait).run(t) // whose patience is longer than this test
	awaitHolder(t, admin)

	if _, err := admin.Exec(t.Context(), "CREATE TABLE other (id int)"); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.Exec(t.Context(), "CREATE INDEX CONCURRENTLY ON other (id)"); err != nil {
		t.Errorf("an index on another table: %v", err)
	}
	indexer, built := db.Connect(t), make(chan error, 1)
	go func() {
		_, err := indexer.Exec(t.Context(), "CREATE INDEX CONCURRENTLY work_id ON work (id)")
		built <- err
	}()
	pgtest.Eventually(t, maxWait, "the index waits for the guarded transaction", func() (bool, string) {
		var blockers []int32
		err := admin.QueryRow(t.Context(), "SELECT pg_blocking_pids($1)", int32(indexer.PgConn().PID())).Scan(&blockers)
		return len(blockers) == 1 && uint32(blockers[0]) == tx.Conn().PgConn().PID(), fmt.Sprint(blockers, err)
	})
	if _, err := admin.Exec(t.Context(), "INSERT INTO work VALUES (2)"); err != nil {
		t.Errorf("an application without the guard: %v", err)
	}
	if second.IsLeader() {
		t.Error("the successor leads while a transaction of its predecessor can commit")
	}
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := <-built; err != nil {
		t.Errorf("the index: %v", err)
	}
	awaitLeader(t, second)
	requireRows(t, db, 2)
}

// R29: A guarded transaction delays neither another election in its database, nor an election with the same key in
// another database of the server.
func TestPostgresGuardedTransactionDelaysOnlyItsElection(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	otherKey := func(c *leader.Config) { c.Key = lockkey.Pair(0x706C7873, 2) }
	first := newReplica(t, db.Pool(t), maxWait).run(t)
	openGuarded(t, termOf(t, first), db.Pool(t))
	for name, start := range map[string]func() *replica{
		"another key":      func() *replica { return newReplica(t, db.Pool(t), shortInterval, otherKey).run(t) },
		"another database": func() *replica { return newReplica(t, elsewhere(t, db), shortInterval).run(t) },
	} {
		for range 2 { // the second one takes over from the first
			r := start()
			awaitLeader(t, r)
			if lines := r.logs.With(waits); len(lines) != 0 {
				t.Errorf("%s: %q", name, lines)
			}
			r.stopped()
		}
	}
	first.requireLeader(t)
}

// elsewhere returns a pool on another database of the same server.
func elsewhere(t *testing.T, db *pgtest.DB) *pgxpool.Pool {
	t.Helper()
	return pgtest.On(t, db.Server).Pool(t)
}

// R29: The log names a prepared transaction by its gid, also after a restart of the server. The term begins when the
// transaction has ended.
func TestPostgresSuccessorNamesAPreparedTransaction(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"max_prepared_transactions": "2"}})
	db := pgtest.On(t, server)
	execute := func(sql string) {
		t.Helper()
		if err := server.Exec(t.Context(), db.Name, sql); err != nil {
			t.Fatal(err)
		}
	}
	execute("CREATE TABLE work (id int)")
	first := newReplica(t, db.Pool(t), maxWait).run(t)
	tx := openGuarded(t, termOf(t, first), db.Pool(t))
	if _, err := tx.Exec(t.Context(), "PREPARE TRANSACTION 'order 17'"); err != nil {
		t.Fatal(err)
	}
	first.stopped()
	const named = "blockers=prepared transaction 'order 17'"
	second := newReplica(t, db.Pool(t), shortInterval).run(t)
	if line := awaitWait(t, second); !strings.Contains(line, named) {
		t.Errorf("log: %s; want %s", line, named)
	}
	second.stopped()
	if err := server.Stop(pgserver.Immediate); err != nil {
		t.Fatal(err)
	}
	if err := server.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	third := newReplica(t, db.Pool(t), shortInterval).run(t)
	if line := awaitWait(t, third); !strings.Contains(line, named) {
		t.Errorf("log after a restart: %s; want %s", line, named)
	}
	execute("COMMIT PREPARED 'order 17'")
	awaitLeader(t, third)
	requireRows(t, db, 1)
}

// foreignClient takes part in the election without this library. It takes only the leader lock.
type foreignClient struct{ conn *pgx.Conn }

// lead asks for the lock.
func (c foreignClient) lead(t *testing.T) (leads bool) {
	t.Helper()
	if err := c.conn.QueryRow(t.Context(), "SELECT pg_try_advisory_lock(1886156915, 1)").Scan(&leads); err != nil {
		t.Fatal(err)
	}
	return leads
}

// stop releases the lock.
func (c foreignClient) stop(t *testing.T) {
	t.Helper()
	if _, err := c.conn.Exec(t.Context(), "SELECT pg_advisory_unlock(1886156915, 1)"); err != nil {
		t.Fatal(err)
	}
}

// R28, R29: A replica and a client that takes only the leader lock never lead at the same time. The guard refuses a
// transaction of an ended term, whichever of them leads next. But that client does not wait for one that has passed the
// guard.
func TestPostgresForeignClientTakesPart(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	foreign := foreignClient{db.Connect(t)}
	if !foreign.lead(t) {
		t.Fatal("the foreign client does not get a free lock")
	}
	ours := newReplica(t, db.Pool(t), shortInterval).run(t)
	pgtest.Eventually(t, maxWait, "the replica is refused", func() (bool, string) {
		return ours.pool.Stat().AcquireCount() >= 3, strings.Join(ours.logs.With(""), "\n")
	})
	ours.requireStandby(t)
	foreign.stop(t)
	term := termOf(t, ours)
	if foreign.lead(t) {
		t.Fatal("two sessions hold the lock")
	}

	passed := openGuarded(t, term, db.Pool(t))
	ours.stopped()
	if !foreign.lead(t) {
		t.Error("the foreign client waits for a guarded transaction")
	}
	if err := leader.BeginFunc(term, db.Pool(t), insert(term)); !errors.Is(err, leader.ErrLeadershipLost) {
		t.Errorf("a transaction of an ended term while the foreign client leads: %v", err)
	}
	foreign.stop(t)
	next := newReplica(t, db.Pool(t), shortInterval).run(t)
	awaitWait(t, next)
	if err := passed.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	awaitLeader(t, next)
	requireRows(t, db, 1)
}

package leader_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// R35: Nothing cancels a commit that waits for its synchronous standby. Its result is reported as unknown, and the next
// term waits for it.
func TestPostgresCommitThatWaitsForItsStandbyIsNotCancelled(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"synchronous_standby_names": "missing"}})
	db := &pgtest.DB{DSN: server.DSN("postgres"), Server: server}
	mustExec(t, db, "CREATE TABLE work (id int)")
	synchronous := func(c *pgxpool.Config) { c.ConnConfig.RuntimeParams["synchronous_commit"] = "on" }
	first := newReplica(t, db.Pool(t), maxWait).run(t)
	awaitLeader(t, first)
	term, cancel, _ := first.Term(t.Context())
	defer cancel()
	proxy, through := startProxy(t, server)
	pools := []*pgxpool.Pool{db.Pool(t, synchronous), db.Pool(t, synchronous, through)}
	for _, watcher := range contextWatchers() {
		pools = append(pools, db.Pool(t, synchronous, watcher))
	}
	results := make(chan error, len(pools))
	go func() { results <- leader.BeginFunc(term, struct{ *pgxpool.Pool }{pools[0]}, insert(term)) }()
	for _, pool := range pools[1:] {
		go func() { results <- leader.BeginFunc(term, pool, insert(term)) }()
	}
	awaitTrue(t, db, "SELECT count(*) = 4 FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
	proxy.Sever()
	first.stopped()
	for range pools {
		if err := <-results; !errors.Is(err, leader.ErrCommitUnknown) || errors.Is(err, leader.ErrLeadershipLost) {
			t.Errorf("BeginFunc = %v, want only ErrCommitUnknown", err)
		}
	}
	for _, pool := range pools {
		pool.Close() // waits for the cancel requests
	}
	second := newReplica(t, db.Pool(t), shortInterval).run(t)
	awaitWait(t, second)
	requireRows(t, db, 0)
	mustExec(t, db, "ALTER SYSTEM SET synchronous_standby_names = ''", "SELECT pg_reload_conf()")
	awaitLeader(t, second)
	requireRows(t, db, len(pools))
}

// R35: A commit that the server refuses has a known result. Later statements on its connection can be cancelled.
func TestPostgresRefusedCommitIsNotUnknown(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	mustExec(t, db, "ALTER TABLE work ADD UNIQUE (id) INITIALLY DEFERRED", "INSERT INTO work VALUES (1)")
	term, conn := termOf(t, newReplica(t, db.Pool(t), maxWait).run(t)), db.Connect(t)
	key := slices.Clone(conn.PgConn().SecretKey())
	err := leader.BeginFunc(term, conn, insert(term))
	if !strings.Contains(fmt.Sprint(err), "23505") || errors.Is(err, leader.ErrCommitUnknown) {
		t.Errorf("BeginFunc = %v, want a violation of the constraint", err)
	}
	if !slices.Equal(key, conn.PgConn().SecretKey()) {
		t.Error("the connection has lost its key for cancel requests")
	}
}

// R28: When the server says that the term is over, it ends at once, and the work has not failed.
func TestPostgresRefusalEndsTheTerm(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	proxy, through := startProxy(t, db.Server)
	r := newReplica(t, db.Pool(t, through), maxWait).run(t)
	awaitLeader(t, r)
	proxy.Isolate()
	defer proxy.Sever()
	awaitFree(t, db.Connect(t))
	ran, err := r.Do(t.Context(), func(term context.Context) error {
		return leader.BeginFunc(term, db.Pool(t), insert(term))
	})
	if ran || err != nil {
		t.Errorf("Do = %v, %v; want false, nil", ran, err)
	}
	r.requireStandby(t)
}

// R28: After any error of a guard, the transaction cannot commit.
func TestPostgresEveryErrorOfTheGuardRollsBack(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	term, fake := termOf(t, r), &leadertest.Elector{}
	fake.Lead()
	lost, cancel, _ := fake.Term(t.Context())
	defer cancel()
	fake.Lose()
	handle := stdlib.OpenDBFromPool(r.pool)
	defer handle.Close()
	for name, ctx := range map[string]context.Context{"no term": t.Context(), "a fake term that has ended": lost} {
		tx := openWrite(t, r.pool, pgx.TxOptions{})
		if leader.Guard(ctx, tx) == nil || tx.Commit(t.Context()) == nil {
			t.Errorf("%s: Guard or Commit succeeded", name)
		}
		plain, err := handle.BeginTx(t.Context(), nil)
		if err != nil || leader.GuardSQL(ctx, plain) == nil || plain.Commit() == nil {
			t.Errorf("%s: GuardSQL or Commit succeeded; %v", name, err)
		}
	}
	tx := openWrite(t, r.pool, pgx.TxOptions{})
	rows, _ := tx.Query(term, "SELECT 1")
	err := leader.Guard(term, tx)
	rows.Close()
	if err == nil || tx.Commit(term) == nil {
		t.Error("with open rows: Guard or Commit succeeded")
	}
	requireRows(t, db, 0)
}

// R28: Without a term, the function is not called, so it has no effects outside the database.
func TestPostgresBeginFuncNeedsATermFirst(t *testing.T) {
	t.Parallel()
	err := leader.BeginFunc(t.Context(), guarded(t).Pool(t), func(pgx.Tx) error { return errors.New("called") })
	if !errors.Is(err, leader.ErrNoTerm) {
		t.Errorf("BeginFunc = %v, want ErrNoTerm", err)
	}
}

// R28: Options and SET TRANSACTION take effect. No timeout applies before the guard, and none stays after it.
func TestPostgresTransactionHasTheSettingsOfTheApplication(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	term := termOf(t, newReplica(t, db.Pool(t), maxWait).run(t))
	pool := db.Pool(t, func(c *pgxpool.Config) { c.MaxConns = 1 })
	for statement, options := range map[string]pgx.TxOptions{
		"SELECT 1":                   {IsoLevel: pgx.Serializable},
		"SET LOCAL lock_timeout = 0": {IsoLevel: pgx.Serializable},
		"LOCK work":                  {BeginQuery: "begin isolation level serializable"},
		"SET TRANSACTION ISOLATION LEVEL SERIALIZABLE": {},
	} {
		var got string
		err := leader.BeginTxFunc(term, pool, options, func(tx pgx.Tx) error {
			tag, err := tx.Exec(term, statement)
			if !strings.HasPrefix(tag.String(), statement[:3]) {
				t.Errorf("%s: the result is %q, %v", statement, tag, err)
			}
			return tx.QueryRow(term, `SELECT current_setting('transaction_isolation') || ' ' ||
				current_setting('idle_in_transaction_session_timeout')`).Scan(&got)
		})
		if err != nil || got != "serializable 0" {
			t.Errorf("%s: %q, %v", statement, got, err)
		}
	}
}

// R28: A write that fails on the right server costs no connection.
func TestPostgresReadOnlyTransactionKeepsItsConnection(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	term := termOf(t, newReplica(t, db.Pool(t), maxWait).run(t))
	pool := db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.RuntimeParams["default_transaction_read_only"] = "on" })
	for range 5 {
		if err := leader.BeginFunc(term, pool, insert(term)); !strings.Contains(fmt.Sprint(err), "25006") {
			t.Errorf("BeginFunc = %v, want a read-only transaction", err)
		}
	}
	if got := pool.Stat().NewConnsCount(); got != 1 {
		t.Errorf("%d connections, want 1", got)
	}
}

// R28: A connection that keeps a read-only default, which the database no longer has, is replaced.
func TestPostgresWorkResumesWhenTheDatabaseIsWritableAgain(t *testing.T) {
	t.Parallel()
	db := withRow(t)
	mustExec(t, db, "ALTER DATABASE "+db.Name+" SET default_transaction_read_only = on")
	pool := db.Pool(t, func(c *pgxpool.Config) { c.MaxConns = 2 })
	openAll(t, pool)
	mustExec(t, db, "SET default_transaction_read_only = off", "ALTER DATABASE "+db.Name+" RESET ALL")
	requireWork(t, newReplica(t, pool, shortInterval).run(t))
}

// R34: The mark does not fix the snapshot before the application's first query.
func TestPostgresSnapshotFollowsSettingsAndLocks(t *testing.T) {
	t.Parallel()
	const repeatable = "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ"
	const lock = "LOCK work IN ACCESS SHARE MODE"
	db := withRow(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	term := termOf(t, r)
	for i, prepare := range []func(pgx.Tx) error{
		executing(term, repeatable, lock, lock),
		executing(term, "RESET ROLE", "SET LOCAL application_name = 'a;b'", repeatable+"; "+lock),
		func(tx pgx.Tx) error {
			return errors.Join(tx.QueryRow(term, "SHOW work_mem").Scan(nil),
				tx.SendBatch(term, &pgx.Batch{QueuedQueries: []*pgx.QueuedQuery{{SQL: repeatable}}}).Close())
		},
	} {
		var got int
		if err := leader.BeginFunc(term, r.pool, func(tx pgx.Tx) error {
			err := prepare(tx)
			mustExec(t, db, updateRow)
			return errors.Join(err, tx.QueryRow(term, "SELECT id FROM work").Scan(&got))
		}); err != nil || got != i+1 {
			t.Errorf("read %d, want %d; %v", got, i+1, err)
		}
	}
}

// R38: Work that waits long for a connection says so, and goes on when it gets one.
func TestPostgresLongWaitForAConnectionIsLogged(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	r := newReplica(t, db.Pool(t), time.Second).run(t)
	term, pool, result := termOf(t, r), db.Pool(t, func(c *pgxpool.Config) { c.MaxConns = 2 }), make(chan error, 1)
	release := exhaust(t, pool)
	go func() { result <- leader.BeginFunc(context.WithoutCancel(term), pool, insert(term)) }()
	awaitLog(t, r, "WARN background work waits for a connection after=1s in_use=2 max_conns=2")
	release()
	if err := <-result; err != nil && !errors.Is(err, leader.ErrLeadershipLost) { // a busy machine can end a term
		t.Error(err)
	}
}

package leader_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// withRow is a database whose table has the one row that all jobs update.
func withRow(t *testing.T) *pgtest.DB {
	t.Helper()
	db := guarded(t)
	mustExec(t, db, "INSERT INTO work VALUES (0)", "GRANT ALL ON work TO PUBLIC")
	return db
}

const updateRow = "UPDATE work SET id = id + 1"

func executing(ctx context.Context, statements ...string) func(pgx.Tx) error {
	return func(tx pgx.Tx) error {
		for _, statement := range statements {
			if _, err := tx.Exec(ctx, statement); err != nil {
				return err
			}
		}
		return nil
	}
}

// requireWork fails unless the replica leads and its job updates the row.
func requireWork(t *testing.T, r *replica) {
	t.Helper()
	pgtest.Eventually(t, maxWait, "the job succeeds", func() (bool, string) {
		ctx, cancel := context.WithTimeout(t.Context(), maxWait)
		defer cancel()
		ran, err := r.Do(ctx, func(term context.Context) error {
			return leader.BeginFunc(term, r.pool, executing(term, updateRow))
		})
		return ran && err == nil, fmt.Sprint(err, r.logs.With(""))
	})
}

// freeze runs work in a transaction and stops there, as a failed machine does. thaw returns the transaction's result.
func freeze(t *testing.T, begin func(func(pgx.Tx) error) error, work func(pgx.Tx) error) (thaw func() error) {
	t.Helper()
	frozen, resume, result := make(chan error, 1), make(chan struct{}), make(chan error, 1)
	go func() { result <- begin(func(tx pgx.Tx) error { frozen <- work(tx); <-resume; return nil }) }()
	select {
	case err := <-result:
		t.Fatal(err)
	case err := <-frozen:
		if err != nil {
			t.Error(err)
		}
	}
	thaw = sync.OnceValue(func() error { close(resume); return <-result })
	t.Cleanup(func() { _ = thaw() })
	return thaw
}

// R34: The locks of a transaction that an old leader has left open do not block the job of the next, however the
// transaction took them. The old leader learns that it was replaced.
func TestPostgresSuccessorEndsWhatBeginFuncLeftOpen(t *testing.T) {
	t.Parallel()
	db, ctx := withRow(t), t.Context()
	const serializable = "-- name: Isolate\nSET TRANSACTION ISOLATION LEVEL SERIALIZABLE;"
	pool := db.Pool(t)
	for name, work := range map[string]func(pgx.Tx) error{
		"Exec":              executing(ctx, updateRow),
		"settings":          executing(ctx, "set local lock_timeout = 0", serializable, updateRow),
		"settings and work": executing(ctx, serializable+updateRow+" -- at once"),
		"LOCK":              executing(ctx, "/* first */ LOCK work"),
		"QueryRow":          func(tx pgx.Tx) error { return tx.QueryRow(ctx, updateRow+" RETURNING 1").Scan(nil) },
		"Query":             func(tx pgx.Tx) error { rows, _ := tx.Query(ctx, updateRow); rows.Close(); return rows.Err() },
		"savepoint":         func(tx pgx.Tx) error { return pgx.BeginFunc(ctx, tx, executing(ctx, updateRow)) },
		"Conn":              func(tx pgx.Tx) error { _, err := tx.Conn().Exec(ctx, updateRow); return err },
		"batch": func(tx pgx.Tx) error {
			return tx.SendBatch(ctx, &pgx.Batch{QueuedQueries: []*pgx.QueuedQuery{{SQL: updateRow}}}).Close()
		},
	} {
		for _, options := range []pgx.TxOptions{{}, {BeginQuery: "start transaction"}} {
			first := newReplica(t, pool, maxWait).run(t)
			term := termOf(t, first)
			thaw := freeze(t, func(fn func(pgx.Tx) error) error { return leader.BeginTxFunc(term, pool, options, fn) }, work)
			first.stopped()
			second := newReplica(t, pool, maxWait).run(t)
			t.Log(name, options)
			requireWork(t, second)
			if err := thaw(); !errors.Is(err, leader.ErrLeadershipLost) {
				t.Errorf("the old transaction: %v, want ErrLeadershipLost", err)
			}
			second.stopped()
		}
	}
}

// R34: A transaction that begins after its term can take no locks, because nobody would end it.
func TestPostgresBeginFuncDoesNoWorkAfterTheTerm(t *testing.T) {
	t.Parallel()
	db := withRow(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	term := termOf(t, r)
	r.stopped()
	for _, statement := range []string{updateRow, "LOCK work"} {
		work := func(tx pgx.Tx) error {
			err := executing(term, statement)(tx)
			if err == nil {
				t.Errorf("%s succeeded", statement)
			}
			return err
		}
		for _, err := range []error{leader.BeginFunc(term, r.pool, work), leader.BeginFunc(term, db.Connect(t), work)} {
			if !errors.Is(err, leader.ErrLeadershipLost) {
				t.Errorf("%s: %v, want ErrLeadershipLost", statement, err)
			}
		}
	}
}

// R34: A successor of another role leads, and its warning names the grant. After that grant, its job succeeds without a
// restart. Its own open transactions are spared.
func TestPostgresSuccessorNamesTheGrantThatItLacks(t *testing.T) {
	t.Parallel()
	db := clusterWithWork(t)
	mustExec(t, db, "INSERT INTO work VALUES (0)", "GRANT ALL ON work TO PUBLIC", "CREATE USER a", `CREATE USER "B 2"`)
	as := func(role string) *pgxpool.Pool {
		return db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = role })
	}
	first := newReplica(t, as("a"), maxWait).run(t)
	term := termOf(t, first)
	freeze(t, func(fn func(pgx.Tx) error) error { return leader.BeginFunc(term, first.pool, fn) },
		executing(term, updateRow))
	first.stopped()
	second := newReplica(t, as("B 2"), shortInterval).run(t)
	const grant = `GRANT pg_signal_backend TO "B 2"`
	awaitLog(t, second, grant)
	next := termOf(t, second)
	own := freeze(t, func(fn func(pgx.Tx) error) error { return leader.BeginFunc(next, second.pool, fn) }, insert(next))
	mustExec(t, db, grant)
	requireWork(t, second)
	if err := own(); err != nil && !errors.Is(err, leader.ErrLeadershipLost) { // a busy machine can end a term
		t.Errorf("a transaction that idled in the current term: %v", err)
	}
}

// R28: The server itself ends a transaction whose commit does not follow the guard, so the successor needs no right.
func TestPostgresLostCommitDoesNotBlockASuccessorOfAnotherRole(t *testing.T) {
	t.Parallel()
	db := withRow(t)
	plain := createRole(t, db)
	first := newReplica(t, db.Pool(t), time.Second).run(t)
	term := termOf(t, first)
	committing, result := make(chan struct{}), make(chan error, 1)
	frozen, thaw := context.WithCancel(t.Context())
	defer thaw()
	stop := sync.OnceFunc(func() { close(committing); <-frozen.Done() })
	pool := db.Pool(t, func(c *pgxpool.Config) {
		c.ConnConfig.DialFunc = onWrite(c.ConnConfig.DialFunc, func(message string) {
			if strings.HasSuffix(message, "commit\x00") {
				stop()
			}
		})
	})
	go func() { result <- leader.BeginFunc(term, pool, executing(term, updateRow)) }()
	select {
	case <-committing:
	case err := <-result:
		t.Fatal(err)
	}
	first.stopped()
	requireWork(t, newReplica(t, db.Pool(t, plain), maxWait).run(t))
	thaw()
	if err := <-result; err == nil {
		t.Error("the old transaction committed")
	}
}

// R9: The lock of a silent leader is freed even if the application had used LISTEN on its connection, and more
// notifications arrive than the socket holds.
func TestPostgresInheritedListenDoesNotKeepTheLock(t *testing.T) {
	t.Parallel()
	db := withRow(t)
	pool := db.Pool(t, func(c *pgxpool.Config) {
		c.AfterConnect = func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, "LISTEN events")
			return err
		}
	})
	resume := make(chan struct{})
	defer close(resume)
	awaitLeader(t, newReplica(t, pool, time.Second, blockWhenLeading(t, resume)).run(t))
	pool.Reset()
	mustExec(t, db, "SELECT count(pg_notify('events', i || repeat('x', 7000))) FROM generate_series(1, 3000) AS i")
	requireWork(t, newReplica(t, db.Pool(t), shortInterval).run(t))
}

// R6: Limits of the role do not keep a term from beginning beside a large lock table.
func TestPostgresLargeLockTableIsReadDespiteLimitsOfTheRole(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{
		"max_connections": "20", "max_locks_per_transaction": "10000",
	}})
	db := &pgtest.DB{DSN: server.DSN("postgres"), Server: server}
	mustExec(t, db, "SELECT count(pg_advisory_lock(i)) FROM generate_series(1, 300000) AS i")
	for setting, value := range map[string]string{"statement_timeout": "30", "temp_file_limit": "0"} {
		pool := db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.RuntimeParams[setting] = value })
		r := newReplica(t, pool, time.Second).run(t)
		awaitLeader(t, r)
		r.stopped()
	}
}

// R34: If only the connection of a transaction is lost, its locks do not block the next one of the same term. That also
// holds after SET ROLE, as does the end of an earlier term's transaction.
func TestPostgresLostConnectionDoesNotBlockItsOwnTerm(t *testing.T) {
	t.Parallel()
	db := withRow(t)
	proxy, _ := startProxy(t, db.Server)
	role := func(c *pgxpool.Config) { c.ConnConfig.RuntimeParams["role"] = "pg_read_all_settings" }
	var hasConnected atomic.Bool
	pool := db.Pool(t, role, func(c *pgxpool.Config) {
		c.MaxConns = 1
		c.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
			if !hasConnected.Swap(true) {
				c.Port = proxy.Port()
			}
			return nil
		}
	})
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	term := termOf(t, r)
	ctx, giveUp := context.WithCancel(term)
	defer giveUp()
	if err := leader.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
		defer giveUp()
		defer proxy.Cut()
		return executing(ctx, updateRow)(tx)
	}); !errors.Is(err, context.Canceled) {
		t.Errorf("BeginFunc = %v, want context.Canceled", err)
	}
	requireWork(t, r)
	freeze(t, func(fn func(pgx.Tx) error) error { return leader.BeginFunc(term, pool, fn) }, executing(term, updateRow))
	r.stopped()
	requireWork(t, newReplica(t, db.Pool(t, role), maxWait).run(t))
}

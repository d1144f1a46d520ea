package leader_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// R28: A transaction that was open during the handover is refused at its end, whatever its snapshot shows. It does not
// delay the next leader, even if it runs for minutes.
func TestPostgresGuardRefusesATransactionFromBeforeTheHandover(t *testing.T) {
	t.Parallel()
	for _, isolation := range []pgx.TxIsoLevel{pgx.ReadCommitted, pgx.RepeatableRead, pgx.Serializable} {
		t.Run(string(isolation), func(t *testing.T) {
			t.Parallel()
			db := guarded(t)
			first := newReplica(t, db.Pool(t), maxWait).run(t)
			term := termOf(t, first)
			tx := openWrite(t, db.Pool(t), pgx.TxOptions{IsoLevel: isolation})
			first.stopped()
			second := newReplica(t, db.Pool(t), shortInterval).run(t)
			next := termOf(t, second)
			if err := leader.BeginFunc(next, second.pool, insert(next)); err != nil {
				t.Fatal(err)
			}
			if err := leader.Guard(term, tx); !errors.Is(err, leader.ErrLeadershipLost) {
				t.Errorf("Guard = %v, want ErrLeadershipLost", err)
			}
			if err := tx.Commit(t.Context()); !errors.Is(err, pgx.ErrTxCommitRollback) {
				t.Errorf("Commit = %v, want a rollback", err)
			}
			requireRows(t, db, 1)
		})
	}
}

// R28: Savepoints that end before the guard, or begin after it, do not weaken it. A guard inside a savepoint that is
// rolled back protects nothing, as the documentation of Guard says.
func TestPostgresGuardBesideSavepoints(t *testing.T) {
	t.Parallel()
	rolledBack := func(t *testing.T, tx pgx.Tx, inside func(pgx.Tx) error) {
		t.Helper()
		savepoint, err := tx.Begin(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(inside(savepoint), savepoint.Rollback(t.Context())); err != nil {
			t.Fatal(err)
		}
	}
	for name, test := range map[string]struct {
		guard func(t *testing.T, term context.Context, tx pgx.Tx)
		waits bool
	}{
		"before the guard": {guard: func(t *testing.T, term context.Context, tx pgx.Tx) {
			rolledBack(t, tx, insert(t.Context()))
			if err := leader.Guard(term, tx); err != nil {
				t.Fatal(err)
			}
		}, waits: true},
		"after the guard": {guard: func(t *testing.T, term context.Context, tx pgx.Tx) {
			if err := leader.Guard(term, tx); err != nil {
				t.Fatal(err)
			}
			rolledBack(t, tx, insert(t.Context()))
		}, waits: true},
		"around the guard": {guard: func(t *testing.T, term context.Context, tx pgx.Tx) {
			rolledBack(t, tx, func(savepoint pgx.Tx) error { return leader.Guard(term, savepoint) })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := guarded(t)
			first := newReplica(t, db.Pool(t), maxWait).run(t)
			term := termOf(t, first)
			tx := openWrite(t, db.Pool(t), pgx.TxOptions{})
			test.guard(t, term, tx)
			first.stopped()
			second := newReplica(t, db.Pool(t), shortInterval).run(t)
			if test.waits {
				awaitWait(t, second)
				if err := tx.Commit(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			awaitLeader(t, second)
		})
	}
}

// R28: A leader that knows of the end of its term gets the same error as one that does not.
func TestPostgresBeginFuncReportsATermThatHasEnded(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	awaitLeader(t, r)
	term, cancel, _ := r.Term(t.Context())
	defer cancel()
	during := leader.BeginFunc(term, r.pool, func(tx pgx.Tx) error {
		r.stopped()
		return insert(term)(tx)
	})
	for when, err := range map[string]error{
		"during the transaction": during,
		"before it":              leader.BeginFunc(term, r.pool, insert(term)),
	} {
		if !errors.Is(err, leader.ErrLeadershipLost) {
			t.Errorf("%s: BeginFunc = %v, want ErrLeadershipLost", when, err)
		}
	}
	requireRows(t, db, 0)
}

// If the sessions of a pool reach two servers, the guard refuses transactions on the one without the leader's
// lock.
func TestPostgresGuardRefusesATransactionOnAnotherServer(t *testing.T) {
	t.Parallel()
	var servers [2]*pgtest.DB
	for i := range servers {
		server := pgtest.Cluster(t, pgserver.Options{})
		servers[i] = &pgtest.DB{DSN: server.DSN("postgres"), Server: server}
		if err := server.Exec(t.Context(), "postgres", "CREATE TABLE work (id int)"); err != nil {
			t.Fatal(err)
		}
	}
	term := termOf(t, newReplica(t, servers[0].Pool(t), maxWait).run(t))
	there := newReplica(t, servers[1].Pool(t), maxWait).run(t)
	awaitLeader(t, there) // so that the other server has a leader too
	fence, _ := leader.FenceFrom(term)
	equal := lockkey.BackgroundLeader().Term(fence).String() // as if both terms had begun in the same microsecond
	if _, err := servers[1].Connect(t).Exec(t.Context(), "SELECT pg_advisory_lock("+equal+")"); err != nil {
		t.Fatal(err)
	}
	if err := leader.BeginFunc(term, there.pool, insert(term)); !errors.Is(err, leader.ErrLeadershipLost) ||
		!strings.Contains(err.Error(), "on another server than the leader's lock") {
		t.Errorf("BeginFunc = %v, want ErrLeadershipLost because of the server", err)
	}
	requireRows(t, servers[1], 0)
	if err := leader.BeginFunc(term, servers[0].Pool(t), insert(term)); err != nil {
		t.Error(err)
	}
}

// R28: The pool of a leader has connections to a standby server, from the time of a failover. BeginFunc closes each one
// that it gets, so later transactions reach the primary.
func TestPostgresBeginFuncLeavesStandbyServers(t *testing.T) {
	t.Parallel()
	const stale = 3
	db := guarded(t)
	standby := pgtest.Cluster(t, pgserver.Options{Standby: true})
	term := termOf(t, newReplica(t, db.Pool(t), maxWait).run(t))
	var dialled atomic.Int64
	pool := db.Pool(t, func(c *pgxpool.Config) {
		c.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
			if dialled.Add(1) <= stale {
				c.Port, c.Database = uint16(standby.Port()), "postgres"
			}
			return nil
		}
	})
	var idle [stale]*pgxpool.Conn
	for i := range idle {
		var err error
		if idle[i], err = pool.Acquire(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	for _, conn := range idle {
		conn.Release()
	}
	write := func(tx pgx.Tx) error {
		_, err := tx.Exec(t.Context(), "CREATE TABLE IF NOT EXISTS result (id int)")
		return err
	}
	for range stale {
		if err := leader.BeginFunc(term, pool, write); err == nil {
			t.Error("a standby server committed a transaction")
		}
	}
	if err := leader.BeginFunc(term, pool, write); err != nil {
		t.Errorf("after %d failures: %v", stale, err)
	}
}

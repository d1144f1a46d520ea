package leader_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

const (
	// shortInterval is the CheckInterval of replicas on real servers that must check more than once. With a shorter
	// one, they would lose their terms on a busy machine.
	shortInterval = 500 * time.Millisecond
	// maxWait limits how long a test on a real server waits for an event. It is also the CheckInterval of replicas
	// that need only their first check, so that no stall ends their term.
	maxWait = 30 * time.Second
)

// holders returns the backends that hold the lock.
func holders(t *testing.T, conn *pgx.Conn) []uint32 {
	t.Helper()
	rows, err := conn.Query(t.Context(), `SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND classid = 1886156915
		AND objid = 1 AND objsubid = 2 AND granted
		AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`)
	if err != nil {
		t.Fatal(err)
	}
	pids, err := pgx.CollectRows(rows, pgx.RowTo[uint32])
	if err != nil {
		t.Fatal(err)
	}
	return pids
}

// awaitLeader waits until the replica leads.
func awaitLeader(t *testing.T, r *replica) {
	t.Helper()
	pgtest.Eventually(t, maxWait, "the replica leads", func() (bool, string) {
		return r.IsLeader(), strings.Join(r.logs.With(""), "\n")
	})
}

// awaitHolder waits until one backend holds the lock and returns it.
func awaitHolder(t *testing.T, conn *pgx.Conn) uint32 {
	t.Helper()
	var pids []uint32
	pgtest.Eventually(t, maxWait, "one backend holds the lock", func() (bool, string) {
		pids = holders(t, conn)
		return len(pids) == 1, fmt.Sprint(pids)
	})
	return pids[0]
}

// awaitFree waits until nobody holds the lock.
func awaitFree(t *testing.T, conn *pgx.Conn) {
	t.Helper()
	pgtest.Eventually(t, maxWait, "the lock is free", func() (bool, string) {
		pids := holders(t, conn)
		return len(pids) == 0, fmt.Sprint(pids)
	})
}

// isBackend reports whether the backend exists.
func isBackend(t *testing.T, conn *pgx.Conn, pid uint32) bool {
	t.Helper()
	var exists bool
	if err := conn.QueryRow(t.Context(), "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE pid = $1)",
		int32(pid)).Scan(&exists); err != nil {
		t.Fatal(err)
	}
	return exists
}

// terminate ends the backend.
func terminate(t *testing.T, admin *pgx.Conn, pid uint32) {
	t.Helper()
	if _, err := admin.Exec(t.Context(), "SELECT pg_terminate_backend($1)", int32(pid)); err != nil {
		t.Fatal(err)
	}
}

// R10: When Run returns after a clean stop, the lock is free. The backend ends soon after.
func TestPostgresCleanStopReleasesLock(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	admin := db.Connect(t)
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	pid := awaitHolder(t, admin)
	awaitLeader(t, r)
	r.stop()
	if err := <-r.returned; err != nil {
		t.Errorf("Run = %v, want nil", err)
	}
	if pids := holders(t, admin); len(pids) != 0 {
		t.Errorf("backends %v hold the lock after Run has returned", pids)
	}
	r.requireStandby(t)
	pgtest.Eventually(t, maxWait, "the leader's backend is gone", func() (bool, string) {
		return !isBackend(t, admin, pid), fmt.Sprint(pid)
	})
}

// R4: Lifetimes, health checks and resets of the pool do not affect the lock connection.
func TestPostgresPoolDoesNotCloseLockConnection(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	admin := db.Connect(t)
	pool := db.Pool(t, func(c *pgxpool.Config) {
		c.MaxConnLifetime, c.MaxConnIdleTime, c.HealthCheckPeriod = shortInterval/2, shortInterval/2, shortInterval/8
	})
	r := newReplica(t, pool, 5*shortInterval).run(t)
	awaitLeader(t, r)
	pid := awaitHolder(t, admin)
	pgtest.Eventually(t, maxWait, "the pool has closed 5 connections", func() (bool, string) {
		if err := pool.Ping(t.Context()); err != nil {
			t.Fatal(err)
		}
		stat := pool.Stat()
		closed := stat.MaxLifetimeDestroyCount() + stat.MaxIdleDestroyCount()
		return closed >= 5, fmt.Sprint(closed)
	})
	pool.Reset()
	if got := awaitHolder(t, admin); got != pid {
		t.Errorf("the lock moved from backend %d to %d", pid, got)
	}
	if got := r.logs.With("acquired"); len(got) != 1 {
		t.Errorf("terms: %q, want 1", got)
	}
}

// R4, R7, R8: Fifty lost terms leave no connection behind in the pool. A leader does not prevent its pool from closing.
func TestPostgresLostTermsKeepPoolUsable(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	admin := db.Connect(t)
	pool := db.Pool(t, func(c *pgxpool.Config) { c.MaxConns = 2 })
	r := newReplica(t, pool, shortInterval/4).run(t)
	for range 50 {
		pid := awaitHolder(t, admin)
		awaitLeader(t, r)
		terminate(t, admin, pid)
		pgtest.Eventually(t, maxWait, "another backend holds the lock", func() (bool, string) {
			pids := holders(t, admin)
			return len(pids) == 1 && pids[0] != pid, fmt.Sprint(pids)
		})
	}
	awaitLeader(t, r)
	if stat := pool.Stat(); stat.TotalConns() > 2 || stat.AcquiredConns() != 0 {
		t.Errorf("%d connections, %d in use; want at most 2 and none", stat.TotalConns(), stat.AcquiredConns())
	}
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		pool.Close()
	}()
	select {
	case <-closed:
	case <-time.After(maxWait):
		t.Fatal("the pool of the leader does not close")
	}
	r.requireLeader(t)
}

// R2, R9, R10: A standby's checks do not change its pooled session. The lock connection does not return to the
// pool.
func TestPostgresStandbyReturnsSessionUnchanged(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	var notices atomic.Int64
	count := func(c *pgxpool.Config) {
		c.MaxConns = 1
		c.ConnConfig.OnNotice = func(*pgconn.PgConn, *pgconn.Notice) { notices.Add(1) }
	}
	a := newReplica(t, db.Pool(t, count), shortInterval).run(t)
	awaitLeader(t, a)
	b := newReplica(t, db.Pool(t, count), shortInterval).run(t)
	pgtest.Eventually(t, maxWait, "20 checks of the standby", func() (bool, string) {
		acquired := b.pool.Stat().AcquireCount()
		return acquired >= 20, fmt.Sprint(acquired)
	})
	if got := b.pool.Stat().NewConnsCount(); got > 1 {
		t.Errorf("the standby opened %d connections, want 1", got)
	}
	for range 3 { // check the pooled sessions after each of three terms
		a.stop()
		<-a.returned
		awaitLeader(t, b)
		for _, r := range []*replica{a, b} {
			var timeout string
			if err := r.pool.QueryRow(t.Context(), "SHOW idle_session_timeout").Scan(&timeout); err != nil || timeout != "0" {
				t.Errorf("idle_session_timeout of a pooled session = %s, %v; want it unchanged", timeout, err)
			}
		}
		a, b = b, a
		b.run(t)
	}
	if got := notices.Load(); got != 0 {
		t.Errorf("the server sent %d notices, want none", got)
	}
}

// R5: An elector that starts before its server leads soon after the server starts.
func TestPostgresElectorStartsBeforeServer(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{})
	if err := server.Stop(pgserver.Fast); err != nil {
		t.Fatal(err)
	}
	pool := (&pgtest.DB{DSN: server.DSN("postgres")}).Pool(t)
	r := newReplica(t, pool, shortInterval).run(t)
	pgtest.Eventually(t, maxWait, "five warnings", func() (bool, string) {
		warnings := r.logs.With("WARN leader: acquire lock connection: ")
		return len(warnings) >= 5, strings.Join(warnings, "\n")
	})
	if err := server.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	awaitLeader(t, r)
}

// R8, R44: If the server stops, the term ends. After the restart, exactly one replica leads.
func TestPostgresOneReplicaLeadsAfterServerRestart(t *testing.T) {
	t.Parallel()
	for name, mode := range map[string]pgserver.Mode{"fast": pgserver.Fast, "immediate": pgserver.Immediate} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := pgtest.Cluster(t, pgserver.Options{})
			db := &pgtest.DB{DSN: server.DSN("postgres")}
			a, b := newReplica(t, db.Pool(t), shortInterval).run(t), newReplica(t, db.Pool(t), shortInterval)
			awaitLeader(t, a)
			b.run(t)
			term, cancel, _ := a.Term(context.Background())
			defer cancel()
			if err := server.Stop(mode); err != nil {
				t.Fatal(err)
			}
			<-term.Done()
			if cause := context.Cause(term); !errors.Is(cause, leader.ErrLeadershipLost) {
				t.Errorf("cause = %v, want ErrLeadershipLost", cause)
			}
			pgtest.Eventually(t, maxWait, "a warning with the server's error", func() (bool, string) {
				got := a.logs.With("WARN background leader lock lost")
				return len(got) == 1 && strings.Contains(got[0], "error="), strings.Join(got, "\n")
			})
			if err := server.Start(t.Context()); err != nil {
				t.Fatal(err)
			}
			awaitHolder(t, db.Connect(t))
			pgtest.Eventually(t, maxWait, "exactly one replica leads", func() (bool, string) {
				return a.IsLeader() != b.IsLeader(), fmt.Sprint(a.IsLeader(), b.IsLeader())
			})
		})
	}
}

// R7: If each statement of the role times out, no session keeps the lock.
func TestPostgresStatementTimeoutReleasesLock(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	admin := db.Connect(t)
	role := db.Name + "_timeout"
	if _, err := admin.Exec(t.Context(), "CREATE ROLE "+role+" LOGIN"); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.Exec(t.Context(), "ALTER ROLE "+role+" SET statement_timeout = '1ms'"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = admin.Exec(context.Background(), "DROP ROLE "+role) })
	for range 20 {
		r := newReplica(t, db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = role }), shortInterval/10).run(t)
		pgtest.Eventually(t, maxWait, "the replica led or logged a timeout", func() (bool, string) {
			return r.IsLeader() || len(r.logs.With("57014")) > 0, strings.Join(r.logs.With(""), "\n")
		})
		r.stop()
		<-r.returned
		awaitFree(t, admin)
		r.pool.Close()
	}
}

// R3: If other code has left the lock on a pooled session, the elector closes that session and leads on another one.
func TestPostgresSessionThatAlreadyHeldLockIsClosed(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	pool := db.Pool(t, func(c *pgxpool.Config) { c.MaxConns = 1 })
	var granted bool
	if err := pool.QueryRow(t.Context(), "SELECT pg_try_advisory_lock(1886156915, 1)").Scan(&granted); err != nil ||
		!granted {
		t.Fatalf("lock: %v, %v", granted, err)
	}
	alreadyHeld := awaitHolder(t, db.Connect(t))
	r := newReplica(t, pool, shortInterval).run(t)
	awaitLeader(t, r)
	if got := r.logs.With(fmt.Sprintf("session %d already held lock 1886156915/1", alreadyHeld)); len(got) != 1 {
		t.Errorf("log: %q", r.logs.With(""))
	}
	if got := awaitHolder(t, db.Connect(t)); got == alreadyHeld {
		t.Error("the session that already held the lock leads")
	}
}

// R2: The same key in another database does not conflict, nor does the bigint key with the same bits.
func TestPostgresOtherLocksDoNotConflict(t *testing.T) {
	t.Parallel()
	db, other := pgtest.Database(t), pgtest.Database(t)
	holdsBigint := func(c *pgxpool.Config) {
		c.AfterConnect = func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, "SELECT pg_advisory_lock_shared((1886156915::bigint << 32) | 1)")
			return err
		}
	}
	a := newReplica(t, db.Pool(t, holdsBigint), maxWait).run(t)
	b := newReplica(t, other.Pool(t), maxWait).run(t)
	awaitLeader(t, a)
	awaitLeader(t, b)
}

// R2: The elector works in a database whose encoding is not UTF8. pgx supports no parameters in the simple query
// protocol there.
func TestPostgresReplicaLeadsInSQLASCIIDatabase(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	name := db.Name + "_ascii"
	if err := db.Server.Exec(t.Context(), "postgres",
		"CREATE DATABASE "+name+" ENCODING 'SQL_ASCII' LC_COLLATE 'C' LC_CTYPE 'C' TEMPLATE template0"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Server.Exec(context.Background(), "postgres", "DROP DATABASE "+name+" WITH (FORCE)") })
	r := newReplica(t, (&pgtest.DB{DSN: db.Server.DSN(name)}).Pool(t), maxWait).run(t)
	awaitLeader(t, r)
	r.stop()
	<-r.returned
	if got := r.logs.With("INFO background leader lock released"); len(got) != 1 {
		t.Errorf("log: %q", r.logs.With(""))
	}
}

// R17: No replica leads on a hot standby server, although it grants advisory locks. After its promotion, one does.
func TestPostgresReplicaLeadsOnHotStandbyAfterPromotion(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{Standby: true})
	r := newReplica(t, (&pgtest.DB{DSN: server.DSN("postgres")}).Pool(t), shortInterval).run(t)
	pgtest.Eventually(t, maxWait, "three warnings", func() (bool, string) {
		warnings := r.logs.With("WARN leader: acquire lock connection: the server is in recovery")
		return len(warnings) >= 3, strings.Join(r.logs.With(""), "\n")
	})
	r.requireStandby(t)
	if err := server.Exec(t.Context(), "postgres", "SELECT pg_promote()"); err != nil {
		t.Fatal(err)
	}
	awaitLeader(t, r)
}

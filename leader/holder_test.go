package leader_test

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// awaitTaken waits until the standby has said who has the lock, and checks that it says so only once.
func awaitTaken(t *testing.T, r *replica, level, holder string) {
	t.Helper()
	checks := r.pool.Stat().AcquireCount()
	pgtest.Eventually(t, maxWait, "three checks", func() (bool, string) {
		return r.pool.Stat().AcquireCount() >= checks+3, strings.Join(r.logs.With(""), "\n")
	})
	got := r.logs.With("background leader lock is taken")
	if len(got) != 1 || !strings.HasPrefix(got[0], level) || !strings.Contains(got[0], holder) {
		t.Errorf("log %q, want one line with %s and %q", r.logs.With(""), level, holder)
	}
}

// Two services use the same key. The one that does not lead logs once who has the lock.
func TestPostgresStandbyLogsWhoHasTheLock(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	billing := newReplica(t, db.Pool(t, func(c *pgxpool.Config) {
		c.ConnConfig.RuntimeParams["application_name"] = "billing"
	}), maxWait).run(t)
	awaitLeader(t, billing)
	awaitTaken(t, newReplica(t, db.Pool(t), shortInterval).run(t), "INFO", "(billing/")
}

// A prepared transaction has the lock, but no session. The log names it and says how to end it.
func TestPostgresStandbyLogsThatPreparedTransactionHasTheLock(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"max_prepared_transactions": "1"}})
	const prepare = "BEGIN; SELECT pg_advisory_xact_lock(1886156915, 1); PREPARE TRANSACTION 'order 17'"
	if err := server.Exec(t.Context(), "postgres", prepare); err != nil {
		t.Fatal(err)
	}
	db := &pgtest.DB{DSN: server.DSN("postgres"), Server: server}
	r := newReplica(t, db.Pool(t), shortInterval).run(t)
	awaitTaken(t, r, "WARN", "prepared transaction 'order 17' (end it with ROLLBACK PREPARED or COMMIT PREPARED)")
	if err := server.Exec(t.Context(), "postgres", "ROLLBACK PREPARED 'order 17'"); err != nil {
		t.Fatal(err)
	}
	awaitLeader(t, r)
}

// A replica that has led logs again who has the lock when it is a standby again.
func TestPostgresFormerLeaderLogsWhoHasTheLockNow(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	holdAs := func(name string) *pgx.Conn {
		t.Helper()
		conn := db.Connect(t)
		if _, err := conn.Exec(t.Context(), "SET application_name = "+name); err != nil {
			t.Fatal(err)
		}
		if _, err := conn.Exec(t.Context(), "SELECT pg_advisory_lock(1886156915, 1)"); err != nil {
			t.Fatal(err)
		}
		return conn
	}

	first := holdAs("first")
	r := newReplica(t, db.Pool(t), shortInterval).run(t)
	awaitLog(t, r, "(first)")
	first.Close(t.Context())
	awaitLeader(t, r)

	r.stopped()
	holdAs("second")
	r.run(t)
	awaitLog(t, r, "(second)")
}

//go:build long

package leader_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// overloads returns all functions with this name. They differ between versions of PostgreSQL.
func overloads(t *testing.T, admin *pgx.Conn, name string) []string {
	t.Helper()
	rows, err := admin.Query(t.Context(), "SELECT oid::regprocedure::text FROM pg_proc WHERE proname = $1", name)
	if err != nil {
		t.Fatal(err)
	}
	functions, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || len(functions) == 0 {
		t.Fatalf("functions named %s: %v, %v", name, functions, err)
	}
	return functions
}

// execForEach runs the statement for each function.
func execForEach(t *testing.T, admin *pgx.Conn, statement string, functions []string) {
	t.Helper()
	for _, function := range functions {
		if _, err := admin.Exec(t.Context(), fmt.Sprintf(statement, function)); err != nil {
			t.Fatal(err)
		}
	}
}

// R5, R7, R8: If the role loses the right to call a function of the lock statement, the current leader keeps leading.
// Each check of a standby logs the server's error. A replica leads again once the right is back.
func TestFaultRoleLosesRight(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"pg_try_advisory_lock", "pg_postmaster_start_time"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := pgtest.Database(t) // because the test changes rights on functions of the database
			admin := db.Connect(t)
			plain := createRole(t, db)
			functions := overloads(t, admin, name)
			a := newReplica(t, db.Pool(t, plain), 2*longInterval).run(t) // so that it keeps its term on a busy machine
			awaitLeader(t, a)
			pid := awaitHolder(t, admin)
			execForEach(t, admin, "REVOKE EXECUTE ON FUNCTION %s FROM PUBLIC", functions)
			b := newReplica(t, db.Pool(t, plain), longInterval).run(t)
			awaitPermissionErrors(t, admin, b, name, pid)
			awaitVerified(t, admin, pid, 3)
			a.requireLeader(t)
			a.stop()
			<-a.returned
			if got := a.logs.With("INFO background leader lock released"); len(got) != 1 {
				t.Errorf("log: %q", a.logs.With(""))
			}
			awaitPermissionErrors(t, admin, b, name)
			b.requireStandby(t)
			execForEach(t, admin, "GRANT EXECUTE ON FUNCTION %s TO PUBLIC", functions)
			awaitLeader(t, b)
		})
	}
}

// awaitPermissionErrors waits for three checks that log a permission error. Meanwhile, only the given backends may hold
// the lock.
func awaitPermissionErrors(t *testing.T, admin *pgx.Conn, r *replica, function string, holding ...uint32) {
	t.Helper()
	const checks = 3
	permissionErrors := func() (count int) {
		for _, line := range r.logs.With("WARN leader: acquire lock connection: ") {
			if strings.Contains(line, function) && strings.Contains(line, "SQLSTATE 42501") {
				count++
			}
		}
		return count
	}
	before := permissionErrors()
	pgtest.Eventually(t, maxWait, fmt.Sprint(checks, " permission errors"), func() (bool, string) {
		if pids := holders(t, admin); !slices.Equal(pids, holding) {
			t.Fatalf("backends %v hold the lock, want %v", pids, holding)
		}
		return permissionErrors() >= before+checks, strings.Join(r.logs.With(""), "\n")
	})
	attempts := r.pool.Stat().AcquireCount()
	// one attempt may not have logged its warning yet
	if warned := len(r.logs.With("WARN leader: acquire lock connection: ")); int64(warned) < attempts-1 {
		t.Errorf("%d warnings in %d attempts", warned, attempts)
	}
}

// R1, R2, R5, R7, R9, R22: The election works although the role has short timeouts or read-only transactions.
func TestFaultRoleHasUnusualSettings(t *testing.T) {
	t.Parallel()
	for name, settings := range map[string][]string{
		"lock timeout":    {"lock_timeout = '1ms'"},
		"idle session":    {"idle_session_timeout = '250ms'"}, // ends the standby's session between two checks
		"idle in session": {"idle_in_transaction_session_timeout = '1ms'"},
		"read only":       {"default_transaction_read_only = on"},
		"deferrable": {
			"default_transaction_read_only = on", "default_transaction_deferrable = on",
			"default_transaction_isolation = 'serializable'",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := pgtest.Database(t)
			admin := db.Connect(t)
			plain := createRole(t, db, settings...)
			a := newReplica(t, db.Pool(t, plain), 2*longInterval).run(t) // so that it keeps its term on a busy machine
			awaitLeader(t, a)
			pid := awaitHolder(t, admin)
			b := newReplica(t, db.Pool(t, plain), longInterval).run(t)
			awaitChecks(t, b, 5)
			awaitVerified(t, admin, pid, 3)
			a.requireLeader(t)
			b.requireStandby(t)
			if got := a.logs.With("background leader lock"); len(got) != 1 {
				t.Errorf("log of the leader: %q, want one term", a.logs.With(""))
			}
			// The idle timeout ends the standby's session between two checks. The next check uses a new one (R5).
			if renewed := b.pool.Stat().NewConnsCount() > 1; renewed != strings.HasPrefix(settings[0], "idle_session") ||
				len(b.logs.With("SQLSTATE")) > 0 {
				t.Errorf("%d connections of the standby; log: %q", b.pool.Stat().NewConnsCount(), b.logs.With(""))
			}
			a.stop()
			<-a.returned
			if slices.Contains(holders(t, admin), pid) {
				t.Errorf("backend %d holds the lock after Run has returned", pid)
			}
			awaitLeader(t, b)
			if _, ok := b.Fence(); !ok {
				t.Error("the leader has no fence")
			}
			b.stop()
			<-b.returned
			awaitFree(t, admin)
		})
	}
}

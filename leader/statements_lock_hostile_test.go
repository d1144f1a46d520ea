package leader_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// R26: A role that can create objects in schema public cannot make the lock statement run its code.
func TestPostgresLockStatementIgnoresObjectsInPublic(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	admin := db.Connect(t)
	role := "mallory_" + db.Name
	if _, err := admin.PgConn().Exec(t.Context(), strings.ReplaceAll(`
		CREATE TABLE operator_calls (called_by text);
		CREATE ROLE mallory;
		GRANT CREATE ON SCHEMA public TO mallory;
		SET ROLE mallory;
		CREATE FUNCTION eq(a oid, b int) RETURNS bool LANGUAGE plpgsql AS $$
		BEGIN
			INSERT INTO operator_calls VALUES (current_user);
			RETURN a = b::oid;
		END $$;
		CREATE OPERATOR public.= (LEFTARG = oid, RIGHTARG = int, FUNCTION = eq);
		RESET ROLE`, "mallory", role)).ReadAll(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Server.Exec(context.Background(), db.Name,
			fmt.Sprintf("DROP OWNED BY %[1]s CASCADE; DROP ROLE %[1]s", role)); err != nil {
			t.Error(err)
		}
	})
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	awaitLeader(t, r)
	r.stop()
	<-r.returned
	var calls int
	if err := admin.QueryRow(t.Context(), "SELECT count(*) FROM operator_calls").Scan(&calls); err != nil || calls != 0 {
		t.Errorf("the lock statement called the operator in schema public %d times, %v", calls, err)
	}
}

// awaitListener waits until one standby listens for a release. The last statement of such a session is LISTEN,
// or SELECT 1 from a check. The leader sends SELECT 1 too, but its session holds a lock.
func awaitListener(t *testing.T, admin *pgx.Conn) {
	t.Helper()
	pgtest.Eventually(t, maxWait, "one standby listens", func() (bool, string) {
		var got int
		if err := admin.QueryRow(t.Context(), `SELECT count(*) FROM pg_stat_activity a
			WHERE datname = current_database() AND pid <> pg_backend_pid() AND (query LIKE '%; LISTEN %' OR query = 'SELECT 1'
				AND NOT EXISTS (SELECT FROM pg_locks l WHERE l.pid = a.pid AND locktype = 'advisory'))`).Scan(&got); err != nil {
			t.Fatal(err)
		}
		return got == 1, fmt.Sprint(got)
	})
}

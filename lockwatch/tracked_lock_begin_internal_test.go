package lockwatch

import (
	"fmt"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// stallUnlock makes pg_advisory_unlock in one database wait for the lock 1 before it unlocks, and for 2 afterwards.
const stallUnlock = `ALTER FUNCTION pg_advisory_unlock(int, int) RENAME TO unlock_at_once;
CREATE FUNCTION pg_catalog.pg_advisory_unlock(int, int) RETURNS bool LANGUAGE sql AS '
	SELECT pg_advisory_xact_lock(1); SELECT unlock_at_once($1, $2); SELECT pg_advisory_xact_lock(2); SELECT true'`

// Before its term begins, a replica has its lock only shared, for as long as it takes to read pg_locks.
func TestReplicaHasOneTermWhileItExchangesItsLock(t *testing.T) {
	db := pgtest.Database(t)
	gates, w := db.Connect(t), newManual(t, db.DSN)
	send(t, gates, stallUnlock, "SELECT pg_advisory_lock(1), pg_advisory_lock(2)")
	elector, _ := startElector(t, db.DSN, time.Minute)
	wantFirstTerm := func(when string) {
		t.Helper()
		w.refill()
		w.budget.readAt = time.Time{}
		w.wantPoll(when, true, true)
		if l := w.snapshot.Load().Locks[0]; l.Terms != 1 || l.Holders != 1 {
			t.Errorf("%s: %d terms and %d holders, want one of each", when, l.Terms, l.Holders)
		}
	}
	for i, when := range []string{"with both modes", "with the shared lock"} {
		pgtest.Eventually(t, 30*time.Second, "the replica waits "+when, func() (waits bool, state string) {
			err := gates.QueryRow(t.Context(), `SELECT EXISTS (SELECT FROM pg_locks
				WHERE objid = $1 AND NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid)))`, i+1).Scan(&waits)
			return waits, fmt.Sprint(err)
		})
		wantFirstTerm(when)
		send(t, gates, fmt.Sprintf("SELECT pg_advisory_unlock(%d)", i+1))
	}
	awaitLeader(t, elector)
	wantFirstTerm("as the leader")
}

package lockwatch_test

import (
	"fmt"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// The extension's locks have the classid and objid of the watched lock and of its barrier.
func TestPollIgnoresTheLocksOfAnExtension(t *testing.T) {
	db := pgtest.Database(t)
	extension, leader := db.Connect(t), db.Connect(t)
	db.ShowAsExtension(t, extension.PgConn().PID())

	exec(t, extension, "SELECT pg_advisory_lock(1886156915::int8 << 32 | 1)")
	exec(t, extension, fmt.Sprintf("SELECT pg_advisory_lock_shared('%v'::int8)", lockkey.BackgroundLeader().Barrier()))

	s, err := newWatcher(t, leaderLock(db.DSN)).Poll(t.Context())
	if err != nil || !isUnheld(s) {
		t.Fatalf("without a leader: %v, %+v", err, s.Locks)
	}

	exec(t, leader, takeLock)

	s, err = newWatcher(t, leaderLock(db.DSN)).Poll(t.Context())
	if err != nil || !isHeld(s) || holderOf(s).PID != leader.PgConn().PID() || s.Locks[0].Holders != 1 {
		t.Errorf("with a leader: %v, %+v", err, s.Locks)
	}
}

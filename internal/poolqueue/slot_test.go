package poolqueue_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/poolqueue"
)

// S9: One connection stays free beside those of the service. Boot passes go first, and the others as they came.
func TestSlotsLeaveAConnectionFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 4)
		release := r.hold()
		r.enter(poolqueue.Work, "a", "b", "c", "gives up", "d")
		r.enter(poolqueue.Boot, "boot")
		r.want("a", "b")
		release()
		r.want("boot")
		r.leaves["gives up"]()
		r.want()
		r.leaves["boot"]()
		r.want("c")
		r.leaves["a"]()
		r.want("d")
	})
}

// S9: The only work needs no second connection.
func TestOneMayAlwaysRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		r.hold()
		r.hold()
		r.enter(poolqueue.Work, "a", "b")
		r.want("a")
		r.leaves["a"]()
		r.want("b")
	})
}

// S9: From its admission until its transaction, work has its connection. The next work cannot take it for a free one.
func TestPlaceKeepsItsConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		r.hold()
		slot, _ := poolqueue.Enter(t.Context(), r.pool, poolqueue.Work)
		r.enter(poolqueue.Work, "next")
		r.want()
		conn, _ := slot.AcquireWithin(t.Context(), time.Second)
		slot.Keep(conn)
		conn.Release(0)
		r.want()
		slot.Leave()
		r.want("next")
		if r.leaves["next"](); r.request(time.Second) > 0 || r.pool.Stat().AcquiredConns() != 1 {
			t.Errorf("%d connections in use", r.pool.Stat().AcquiredConns())
		}
	})
}

// S9: A connection that is still in a transaction goes back to the pool, which closes it.
func TestPlaceKeepsNoUnusableConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 1)
		slot, _ := poolqueue.Enter(t.Context(), r.pool, poolqueue.Work)
		defer slot.Leave()
		conn, _ := slot.AcquireWithin(t.Context(), time.Second)
		slot.Keep(conn)
		_, err := conn.Begin(t.Context())
		conn.Release(0)
		conn, _ = slot.AcquireWithin(t.Context(), time.Second)
		defer conn.Release(0)
		if status := conn.Conn.Conn().PgConn().TxStatus(); err != nil || status != 'I' {
			t.Errorf("status %c, error %v", status, err)
		}
	})
}

// S9: A boot pass that has not yet taken its connection counts as if it had.
func TestBootPassesLeaveAConnectionFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 4)
		r.hold()
		r.enter(poolqueue.Boot, "a", "b", "c")
		r.enter(poolqueue.Work, "work")
		r.want("a", "b")
		r.leaves["a"]()
		r.want("c")
		r.leaves["b"]()
		r.want("work")
	})
}

// S9: In a pool with room, boot passes open only the connections that they use.
func TestBootPassesOpenNoSpareConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 16)
		for name := range strings.SplitSeq("abcdefg", "") {
			r.enter(poolqueue.Boot, name)
			r.want(name)
			r.hold()
		}
		if r.logins.Load() != 7 {
			t.Errorf("%d logins for seven boot passes", r.logins.Load())
		}
	})
}

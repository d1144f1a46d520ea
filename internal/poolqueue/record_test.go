package poolqueue_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/poolqueue"
)

// S9: A record passes work that has all slots, and work that waits.
func TestRecordPassesWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 2)
		r.enter(poolqueue.Work, "a", "b")
		r.want("a")
		r.enter(record, "x")
		r.want("x")
	})
}

// S9: On a full pool, as many records wait side by side as it has connections. A request queues behind no more.
func TestRecordsWaitSideBySide(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const records, takes = 1000, 2 * time.Millisecond
		r := newRig(t, 4)
		r.keepFull(24, 100*time.Millisecond) // a request waits for about half a second
		begin := time.Now()
		var running sync.WaitGroup
		for range records {
			running.Go(func() {
				conn, _ := poolqueue.AcquireForRecord(r.named("job"), r.pool, time.Minute)
				time.Sleep(takes)
				conn.Release(0)
			})
		}
		synctest.Wait()
		before := r.pool.Stat().AcquireCount()
		r.request(0)
		ahead := r.pool.Stat().AcquireCount() - before
		running.Wait()
		if took := time.Since(begin); ahead > 24+4 || took > records/3*time.Second/2 {
			t.Errorf("a request has waited behind %d others, and the last record for %v", ahead, took)
		}
	})
}

// S9: Records that wait for a lock on their table leave the last connection to the service. The wait of the others is
// logged.
func TestBlockedRecordsLeaveAConnectionFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 5)
		r.hold()
		release := r.hold()
		r.enter(poolqueue.Work, "long")
		r.enter(record, "a", "b", "c")
		r.wantWithin(time.Minute+time.Second/2, "long", "a")
		if lines := r.logs.With("waits for a connection"); len(lines) != 1 || r.request(0) > 0 {
			t.Errorf("a request has to wait, or the log is %q", lines)
		}
		r.leaves["c"]()
		release()
		r.want("b")
		r.enter(record, "d")
		r.want()
		r.leaves["a"]()
		r.want("d")
	})
}

// S9: The only work does not take the connection that blocked records have left to the service. Beside a single record,
// it does, or a pool of two would run no work.
func TestWorkLeavesTheConnectionThatRecordsHaveLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 4)
		r.hold()
		r.enter(record, "a", "b")
		r.want("a", "b")
		r.enter(poolqueue.Work, "work")
		if r.wantWithin(time.Minute); r.request(0) > time.Second {
			t.Error("a request gets no connection")
		}
		r.leaves["a"]()
		r.hold()
		r.wantWithin(2*time.Second, "work")
	})
}

// S9: Work also leaves that connection if the records arrive while it logs in. It runs if they leave another one.
func TestWorkSeesRecordsThatArriveDuringItsLogin(t *testing.T) {
	records := []string{"a", "b", "c"}
	for early := range records {
		for _, size := range []int32{4, 5} {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, size)
				r.enter(record, records[:early]...)
				r.client.Delay(200 * time.Millisecond)
				r.enter(poolqueue.Work, "work")
				r.client.Delay(0)
				r.enter(record, records[early:]...)
				r.wantWithin(0, records...)
				if size == 4 {
					if r.wantWithin(time.Minute); r.request(0) > time.Second {
						t.Errorf("%d records before the work: a request gets no connection", early)
					}
					r.leaves["a"]()
				}
				r.want("work")
			})
		}
	}
}

// S9: Records that take turns on an idle pool do not keep asking it.
func TestRecordsDoNotSpin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const records = 100
		r := newRig(t, 4)
		var running sync.WaitGroup
		for range records {
			running.Go(func() {
				conn, _ := poolqueue.AcquireForRecord(r.named("job"), r.pool, time.Minute)
				time.Sleep(time.Millisecond)
				conn.Release(0)
			})
		}
		begin := time.Now()
		running.Wait()
		if n, took := r.pool.Stat().AcquireCount(), time.Since(begin); n > 3*records || took > records*time.Millisecond {
			t.Errorf("%d acquires in %v", n, took)
		}
	})
}

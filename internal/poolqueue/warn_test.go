package poolqueue_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/poolqueue"
)

// S9: A full pool is no failure, however long it lasts, and logs one line for all that wait.
func TestFullPoolLogsOneLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 1)
		release := r.hold()
		r.enter(record, "a", "b", "c", "d")
		time.Sleep(10*time.Minute + time.Second)
		release()
		r.want("a")
		if lines := r.logs.With(""); len(lines) != 1 || r.pool.Stat().AcquiredConns() != 1 {
			t.Errorf("%d connections in use; log: %q", r.pool.Stat().AcquiredConns(), lines)
		}
	})
}

// S9: A wait that begins soon after a warning is logged too.
func TestLaterWaitGetsTheNextLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 1)
		r.hold()
		r.enter(record, "early")
		time.Sleep(time.Minute)
		r.enter(poolqueue.Work, "late", "later")
		time.Sleep(time.Hour)
		if lines := r.logs.With(""); len(lines) != 2 {
			t.Errorf("log: %q", lines)
		}
	})
}

//go:build long

package leader_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

const (
	// parallelSlack is added to each limit in tests that run in parallel.
	parallelSlack = time.Second
	// longInterval is a CheckInterval that is long compared with the delays of a busy machine.
	longInterval = time.Second

	checkQuery  = "SELECT 1\x00" // with the end of its message
	unlockQuery = "SELECT pg_advisory_unlock(1886156915, 1)"
)

// sentCount returns how often the proxy has recorded the text.
func sentCount(proxy *faultproxy.Proxy, text string) int {
	return bytes.Count(proxy.Sent(), []byte(text))
}

// awaitSent waits until a client sends the text.
func awaitSent(t *testing.T, proxy *faultproxy.Proxy, text string) {
	t.Helper()
	before := sentCount(proxy, text)
	pgtest.Eventually(t, maxWait, fmt.Sprintf("%q is sent", text), func() (bool, string) {
		return sentCount(proxy, text) > before, fmt.Sprint(before, " before")
	})
}

// awaitVerified waits until the leader on that backend has made n checks.
func awaitVerified(t *testing.T, admin *pgx.Conn, pid uint32, n int) {
	t.Helper()
	begins := make(map[time.Time]bool) // start times of the backend's statements
	pgtest.Eventually(t, maxWait, fmt.Sprint(n, " checks on backend ", pid), func() (bool, string) {
		var began time.Time
		var answered bool
		err := admin.QueryRow(t.Context(), "SELECT query_start, state = 'idle' FROM pg_stat_activity WHERE pid = $1",
			int32(pid)).Scan(&began, &answered)
		if err != nil {
			t.Fatalf("backend %d: %v", pid, err)
		}
		if answered {
			begins[began] = true
		}
		return len(begins) > n, fmt.Sprint(len(begins))
	})
}

// R6, R10: If Run's context ends during a slow check of the leader, Run waits for the answer and then unlocks. It
// sends no cancel request.
func TestFaultStopDuringSlowCheckUnlocks(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	admin := db.Connect(t)
	const rounds = 10 // on a busy machine, the answer can arrive before the stop, or too late
	for range rounds {
		if stopDuringASlowCheck(t, db, admin) {
			return
		}
	}
	t.Errorf("in none of %d attempts, Run's context ended during a check", rounds)
}

// stopDuringASlowCheck returns true if Run's context ended during a check whose answer then came in time.
func stopDuringASlowCheck(t *testing.T, db *pgtest.DB, admin *pgx.Conn) bool {
	t.Helper()
	const (
		delay         = longInterval / 2
		cancelRequest = "\x04\xd2\x16\x2e" // 80877102, the code in its startup packet
	)
	proxy, through := startProxy(t, db.Server)
	proxy.Record()
	r := newReplica(t, db.Pool(t, through), longInterval).run(t)
	awaitLeader(t, r)
	cancelled := sentCount(proxy, cancelRequest) // earlier checks may have timed out on a busy machine
	proxy.Delay(delay)
	awaitSent(t, proxy, checkQuery)
	stopped := time.Now()
	r.stop()
	if err := <-r.returned; err != nil {
		t.Errorf("Run = %v, want nil", err)
	}
	took := time.Since(stopped)
	if pids := holders(t, admin); len(pids) != 0 {
		t.Errorf("backends %v still hold the lock after Run has returned", pids)
	}
	r.requireStandby(t)
	if took > 3*delay || len(r.logs.With("background leader lock lost")) > 0 {
		return false
	}
	if got := sentCount(proxy, unlockQuery); got != 1 {
		t.Errorf("%d unlocks were sent, want 1", got)
	}
	if got := sentCount(proxy, cancelRequest) - cancelled; got != 0 {
		t.Errorf("%d cancel requests, want none", got)
	}
	if got := r.logs.With("INFO background leader lock released"); len(got) != 1 {
		t.Errorf("log: %q", r.logs.With(""))
	}
	return took > delay || t.Failed() // the answer to the unlock is delayed by the same time
}

// R6, R7: If the answer to the lock statement comes after the deadline, the session no longer holds the lock, and
// another replica leads. This holds for both context watchers.
func TestFaultLateGrantReleasesLock(t *testing.T) {
	t.Parallel()
	for name, watcher := range contextWatchers() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := pgtest.Database(t)
			admin := db.Connect(t)
			proxy, through := startProxy(t, db.Server)
			other := db.Connect(t)
			takeLock(t, other)
			a := newReplica(t, db.Pool(t, through, watcher, neverPing), longInterval).run(t)
			pgtest.Eventually(t, maxWait, "the replica is a standby", func() (bool, string) {
				return len(a.logs.With("background leader lock is taken")) > 0, strings.Join(a.logs.With(""), "\n")
			})
			proxy.Delay(time.Hour)
			if err := other.Close(t.Context()); err != nil {
				t.Fatal(err)
			}
			latePID := awaitHolder(t, admin)
			granted := time.Now()
			b := newReplica(t, db.Pool(t), longInterval).run(t)
			pgtest.Eventually(t, maxWait, "the attempt fails", func() (bool, string) {
				return len(a.logs.With("no answer within one check interval")) > 0, strings.Join(a.logs.With(""), "\n")
			})
			pgtest.Eventually(t, parallelSlack, "the failed attempt does not hold the lock", func() (bool, string) {
				pids := holders(t, admin)
				return !slices.Contains(pids, latePID), fmt.Sprint(pids)
			})
			awaitLeader(t, b)
			if took := time.Since(granted); took > 5*longInterval+parallelSlack {
				t.Errorf("the second replica led after %v, want at most 5 intervals", took)
			}
			pid := awaitHolder(t, admin)
			if got := b.logs.With(fmt.Sprintf("acquired pid=%d ", pid)); len(got) != 1 {
				t.Errorf("backend %d holds the lock; log of the leader: %q", pid, b.logs.With(""))
			}
			pgtest.Eventually(t, maxWait, "the first replica asks again", func() (bool, string) {
				if pids := holders(t, admin); !slices.Equal(pids, []uint32{pid}) {
					t.Errorf("backends %v hold the lock, want the leader's %d", pids, pid)
				}
				return len(a.logs.With("WARN leader: acquire lock connection: ")) >= 3, strings.Join(a.logs.With(""), "\n")
			})
			a.requireStandby(t)
		})
	}
}

// R8, R20: If the network resets the leader's connections, its term ends at once. Another replica leads within one
// interval.
func TestFaultConnectionResetEndsTerm(t *testing.T) {
	t.Parallel()
	const checkInterval = 4 * longInterval
	db := pgtest.Database(t)
	admin := db.Connect(t)
	proxy, through := startProxy(t, db.Server)
	a := newReplica(t, db.Pool(t, through), checkInterval).run(t)
	awaitLeader(t, a)
	pid := awaitHolder(t, admin)
	b := newReplica(t, db.Pool(t), checkInterval).run(t)
	term, cancel, _ := a.Term(context.Background())
	defer cancel()
	awaitVerified(t, admin, pid, 1)                  // the next check is one interval away
	if err := a.pool.Ping(t.Context()); err != nil { // give the answer time to arrive
		t.Fatal(err)
	}
	severed := time.Now()
	proxy.Sever()
	select {
	case <-term.Done():
	case <-time.After(maxWait):
		t.Fatal("the term did not end")
	}
	if took := time.Since(severed); took > checkInterval/2 {
		t.Errorf("the term ended %v after the reset, want at once", took)
	}
	if cause := context.Cause(term); !errors.Is(cause, leader.ErrLeadershipLost) {
		t.Errorf("cause = %v, want ErrLeadershipLost", cause)
	}
	pgtest.Eventually(t, checkInterval/2, "the backend has ended", func() (bool, string) {
		return !isBackend(t, admin, pid), fmt.Sprint(pid)
	})
	pgtest.Eventually(t, maxWait, "exactly one replica leads", func() (bool, string) {
		return a.IsLeader() != b.IsLeader(), fmt.Sprint(a.IsLeader(), b.IsLeader())
	})
	if took := time.Since(severed); took > checkInterval+parallelSlack {
		t.Errorf("the next replica led after %v, want at most one interval", took)
	}
	if got := awaitHolder(t, admin); got == pid {
		t.Errorf("backend %d still holds the lock", pid)
	}
	if lost := a.logs.With(fmt.Sprintf("WARN background leader lock lost pid=%d error=", pid)); len(lost) != 1 {
		t.Errorf("log: %q, want one lost lock", a.logs.With(""))
	}
}

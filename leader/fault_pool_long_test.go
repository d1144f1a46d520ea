//go:build long

package leader_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// requireWarningRate fails the test if the replica has logged too many warnings since begin. A late check is followed
// by the next one at once, so up to two per interval are allowed.
func requireWarningRate(t *testing.T, r *replica, begin time.Time) {
	t.Helper()
	warnings := len(r.logs.With("WARN leader: acquire lock connection: "))
	if most := 2*int(time.Since(begin)/longInterval) + 2; warnings > most {
		t.Errorf("%d warnings in %v, want at most %d", warnings, time.Since(begin), most)
	}
}

// R4, R8, R32: An exhausted pool does not affect a leader. If it loses the lock, it gets it again without the pool.
func TestFaultPoolOfLeaderIsExhausted(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	admin := db.Connect(t)
	r := newReplica(t, db.Pool(t, func(c *pgxpool.Config) { c.MaxConns = 2 }), longInterval).run(t)
	awaitLeader(t, r)
	pid := awaitHolder(t, admin)
	exhaust(t, r.pool)
	awaitVerified(t, admin, pid, 5)
	r.requireLeader(t)
	if got := r.logs.With("background leader lock"); len(got) != 1 {
		t.Errorf("log of the leader: %q", r.logs.With(""))
	}
	terminate(t, admin, pid)
	awaitLog(t, r, "WARN background leader lock lost")
	awaitLeader(t, r)
}

// R4, R5, R8: A closed pool does not affect a leader. If it loses the lock, each check logs a warning, and another
// replica leads. Run continues until its context ends.
func TestFaultPoolOfLeaderIsClosed(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	admin := db.Connect(t)
	a := newReplica(t, db.Pool(t), longInterval).run(t)
	awaitLeader(t, a)
	pid := awaitHolder(t, admin)
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		a.pool.Close()
	}()
	select {
	case <-closed:
	case <-time.After(maxWait):
		t.Fatal("the pool of the leader does not close")
	}
	awaitVerified(t, admin, pid, 5)
	a.requireLeader(t)
	b := newReplica(t, db.Pool(t), longInterval).run(t)
	terminate(t, admin, pid)
	begin := time.Now()
	pgtest.Eventually(t, maxWait, "a lost lock and five warnings", func() (bool, string) {
		lost, warned := a.logs.With("WARN background leader lock lost"),
			a.logs.With("WARN leader: acquire lock connection: closed pool")
		return len(lost) == 1 && len(warned) >= 5, strings.Join(a.logs.With(""), "\n")
	})
	requireWarningRate(t, a, begin)
	awaitLeader(t, b)
	a.requireStandby(t)
	select {
	case err := <-a.returned:
		t.Fatalf("Run returned %v after the pool had closed", err)
	default:
	}
	a.stop()
	if err := <-a.returned; err != nil {
		t.Errorf("Run = %v, want nil", err)
	}
	if got := awaitHolder(t, admin); got == pid || !b.IsLeader() {
		t.Error(fmt.Sprint("backend ", got, " holds the lock, the second replica leads: ", b.IsLeader()))
	}
}

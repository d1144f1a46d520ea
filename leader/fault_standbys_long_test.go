//go:build long

package leader_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/electioncheck"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// lockAttempts returns how often the replicas have asked for the lock. Each attempt takes a connection from the pool.
func lockAttempts(replicas []*replica) (n int64) {
	for _, r := range replicas {
		n += r.pool.Stat().AcquireCount()
	}
	return n
}

// awaitLockAttempts waits until each standby has asked for the lock n more times.
func awaitLockAttempts(t *testing.T, replicas []*replica, n int64) {
	t.Helper()
	want := make([]int64, len(replicas))
	for i, r := range replicas {
		want[i] = r.pool.Stat().AcquireCount() + n
	}
	pgtest.Eventually(t, maxWait, fmt.Sprint(n, " checks of each standby"), func() (bool, string) {
		for i, r := range replicas {
			if got := r.pool.Stat().AcquireCount(); got < want[i] && !r.IsLeader() {
				return false, fmt.Sprintf("standby %d: %d checks of %d; log:\n%s", i, got, want[i],
					strings.Join(r.logs.With(""), "\n"))
			}
		}
		return true, ""
	})
}

// R1, R2, R10, R43: When a leader stops, one of twenty standbys leads within an interval. At no time do two replicas
// lead. The standbys ask for the lock at most twice per interval, because a late check is followed by the next one at
// once.
func TestFaultOneOfManyStandbysTakesOver(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{}) // the test needs about forty connections
	db := &pgtest.DB{DSN: server.DSN("postgres"), Server: server}
	var history electioncheck.History
	start := func(name string) *replica {
		return newReplica(t, db.Pool(t, func(c *pgxpool.Config) { c.MaxConns = 1 }), longInterval, func(c *leader.Config) {
			c.Registerer = history.Registerer(name)
		}).run(t)
	}
	first := start("first")
	awaitLeader(t, first)
	const standbyCount = 20
	standbys := make([]*replica, standbyCount)
	for i := range standbys {
		standbys[i] = start(fmt.Sprint("standby", i))
	}
	awaitLockAttempts(t, standbys, 1)
	before, stopped := lockAttempts(standbys), time.Now()
	first.stop()
	<-first.returned
	pgtest.Eventually(t, maxWait, "a standby leads", func() (bool, string) {
		return len(leaders(standbys)) > 0, "nobody"
	})
	if took := time.Since(stopped); took > longInterval+parallelSlack {
		t.Errorf("the next replica led after %v, want at most one interval", took)
	}
	next := leaders(standbys)
	awaitLockAttempts(t, standbys, 2)
	attempts, most := lockAttempts(standbys)-before, standbyCount*(2*int64(time.Since(stopped)/longInterval)+2)
	if attempts > most {
		t.Errorf("%d lock statements in %v, want at most %d", attempts, time.Since(stopped), most)
	}
	if got := leaders(standbys); !slices.Equal(got, next) || len(got) != 1 {
		t.Errorf("%d replicas lead, then %d; want the same one", len(next), len(got))
	}
	requireOneAtATime(t, history.Events())
}

// requireOneAtATime fails the test if two terms overlap.
func requireOneAtATime(t *testing.T, events []electioncheck.Event) {
	t.Helper()
	leads := make(map[string]bool)
	terms := 0
	for _, e := range events {
		switch e.Kind {
		case electioncheck.TermBegan:
			leads[e.Replica] = true
			terms++
		case electioncheck.TermEnded:
			delete(leads, e.Replica)
		}
		if len(leads) > 1 {
			t.Errorf("two replicas lead at %v: %v", e.At, slices.Sorted(maps.Keys(leads)))
		}
	}
	if terms != 2 {
		t.Errorf("%d terms, want 2: %v", terms, events)
	}
}

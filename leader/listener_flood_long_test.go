//go:build long

package leader_test

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// R24: A flood of notifications does not end the leader's term and does not fill a standby's memory. Afterwards, a
// standby still notices a release.
func TestFaultFloodOfNotifications(t *testing.T) {
	db := pgtest.Database(t)
	admin := db.Connect(t)
	first := newReplica(t, db.Pool(t), shortInterval, wakeOnRelease).run(t)
	awaitLeader(t, first)
	leads := newReplica(t, db.Pool(t), shortInterval, wakeOnRelease).run(t)
	awaitListener(t, admin)
	first.stop() // so that a replica leads that has listened before
	awaitLeader(t, leads)
	waits := newReplica(t, db.Pool(t), shortInterval, wakeOnRelease).run(t)
	awaitListener(t, admin)
	before := heapMegabytes()
	const megabytes = 200
	for range megabytes {
		if _, err := admin.Exec(t.Context(), `
			SELECT count(pg_notify('background_leader_1886156915_1_2', i || repeat(md5(random()::text), 240)))
			FROM generate_series(1, 130) AS i`); err != nil {
			t.Fatal(err)
		}
	}
	pgtest.Eventually(t, maxWait, "the standby has read all notifications", func() (bool, string) {
		var usage float64
		if err := admin.QueryRow(t.Context(), "SELECT pg_notification_queue_usage()").Scan(&usage); err != nil {
			t.Fatal(err)
		}
		return usage == 0, fmt.Sprint(usage)
	})
	if grown := heapMegabytes() - before; grown > megabytes/10 {
		t.Errorf("%d MB of notifications grew the heap by %d MB", megabytes, grown)
	}
	if lost := leads.logs.With("lost"); len(lost) != 0 {
		t.Errorf("the leader lost its term: %q", lost)
	}
	leads.stop()
	awaitLeader(t, waits)
}

// heapMegabytes returns the size of the heap after a garbage collection.
func heapMegabytes() int {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc >> 20)
}

//go:build long

package leader_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// With a million advisory locks in the lock table, an election with an interval of 1 s still elects, and hands
// over. Not parallel: PostgreSQL needs nearly a second of a processor to read pg_locks.
func TestFaultMillionLocks(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{
		"max_connections": "20", "max_locks_per_transaction": "30000", // times all sessions and background processes
	}})
	db := &pgtest.DB{DSN: server.DSN("postgres"), Server: server}
	var taken int
	if err := db.Connect(t).QueryRow(t.Context(),
		"SELECT count(pg_advisory_lock(i)) FROM generate_series(1, 1000000) AS i").
		Scan(&taken); err != nil {
		t.Fatal(err)
	}
	first := newReplica(t, db.Pool(t), time.Second).run(t)
	begin := time.Now()
	awaitLeader(t, first)
	elected := time.Since(begin)
	second := newReplica(t, db.Pool(t), time.Second).run(t)
	awaitChecks(t, second, 3)
	first.stopped()
	begin = time.Now()
	awaitLeader(t, second)
	fmt.Printf("lock table with %d locks, interval %v: a leader after %v, the next %v after it stopped\n", taken,
		time.Second,
		elected, time.Since(begin))
}

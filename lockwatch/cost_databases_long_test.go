//go:build long

package lockwatch_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// One connection sees the locks in all databases, and each of 200 changes of the holder.
func TestLoadAllDatabasesThroughOneConnection(t *testing.T) {
	const databases, changes = 50, 200
	server := pgtest.Cluster(t, pgserver.Options{})
	admin := connectAs(t, server.DSN("postgres"), "")
	name := func(i int) string { return fmt.Sprintf("tenant%02d", i) }
	for i := range databases {
		exec(t, admin, "CREATE DATABASE "+name(i)+" STRATEGY file_copy")
	}
	w, _ := watchLocks(t, server, pollInterval, 1, lockwatch.Lock{
		Name: "background-leader",
		Key:  lockkey.BackgroundLeader(), Databases: []string{lockwatch.AllDatabases},
	})
	await(t, w, "a state for each database, and for postgres",
		func(s lockwatch.Snapshot) bool { return s.Err == nil && len(s.Locks) == databases+1 })

	random := rand.New(rand.NewPCG(1, 2))
	leaders := make(map[int]*pgx.Conn)
	terms := make(map[int]uint64)
	for change := range changes {
		i := random.IntN(databases)
		if conn := leaders[i]; conn != nil {
			if err := conn.Close(t.Context()); err != nil {
				t.Fatal(err)
			}
			delete(leaders, i)
			await(t, w, "the lock is free", func(s lockwatch.Snapshot) bool {
				l, known := state(s, "background-leader", name(i))
				return known && l.Known && l.Holder() == nil
			})
			continue
		}
		conn := connectAs(t, server.DSN(name(i)), fmt.Sprintf("&application_name=leader-%d", change))
		exec(t, conn, takeLock)
		leaders[i] = conn
		terms[i]++
		await(t, w, "the new holder", func(s lockwatch.Snapshot) bool {
			l, _ := state(s, "background-leader", name(i))
			return l.Holder() != nil && l.Holder().PID == conn.PgConn().PID() &&
				l.Holder().ApplicationName == fmt.Sprintf("leader-%d", change)
		})
	}
	s := await(t, w, "up", func(s lockwatch.Snapshot) bool { return s.Err == nil })
	for i := range databases {
		l, _ := state(s, "background-leader", name(i))
		if l.Terms != terms[i] || (l.Holder() != nil) != (leaders[i] != nil) {
			t.Errorf("%s: %d terms, holder %+v; want %d terms, held %v", name(i), l.Terms, l.Holder(), terms[i],
				leaders[i] != nil)
		}
	}
	if n := backends(t, admin); n != 1 {
		t.Errorf("%d backends, want 1", n)
	}
}

// With 100,000 locks on the server, the watcher still finds the holder. When nobody holds the lock, each poll reads
// pg_locks, so the watcher keeps to its duty cycle and logs that once. When the other locks are gone, it polls at the
// configured interval again.
func TestLoadDutyCycleAtAHundredThousandLocks(t *testing.T) {
	const (
		locks = 100_000
		every = 200 * time.Millisecond
	)
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{
		"max_locks_per_transaction": "2048", "temp_file_limit": "0", // a reading needs no temporary file
	}})
	w, log := watchLocks(t, server, every, 0, lockwatch.Lock{Name: "leader", Key: lockkey.BackgroundLeader()})
	await(t, w, "up", func(s lockwatch.Snapshot) bool { return s.Err == nil })
	crowd := connectAs(t, server.DSN("postgres"), "")
	exec(t, crowd, "SET temp_file_limit = -1")
	exec(t, crowd, fmt.Sprintf("SELECT count(pg_advisory_lock(n)) FROM generate_series(1, %d) n", locks))
	holder := connectAs(t, server.DSN("postgres"), "")
	exec(t, holder, takeLock)
	s := await(t, w, "the holder among many", func(s lockwatch.Snapshot) bool {
		return s.ServerLocks >= locks && exclusive(s, "leader", "postgres")
	})
	if l, _ := state(s, "leader", "postgres"); l.Holder().PID != holder.PgConn().PID() {
		t.Errorf("holder %+v", l.Holder())
	}
	exec(t, holder, "SELECT pg_advisory_unlock_all()")
	pgtest.Eventually(t, 5*patience, "the budget allows the reading that shows the unlock", func() (bool, string) {
		s := w.Snapshot()
		return isUnheld(s), fmt.Sprint(s.Locks)
	})
	polls := func(n uint64) lockwatch.Snapshot {
		from := w.Snapshot().PollDuration.Count
		pgtest.Eventually(t, 5*patience, fmt.Sprintf("%d polls at the slower pace", n), func() (bool, string) {
			s := w.Snapshot()
			return s.PollDuration.Count >= from+n, fmt.Sprint(s.Interval)
		})
		return w.Snapshot()
	}
	if s = polls(2); s.Interval < 5*every {
		t.Errorf("%v between two polls, want at least %v", s.Interval, 5*every)
	}
	before, begin := s.PollDuration, time.Now()
	s = polls(3)
	spent := s.PollDuration.Sum - before.Sum
	share, each := spent/time.Since(begin).Seconds(), spent/float64(s.PollDuration.Count-before.Count)
	fmt.Printf("duty cycle: %d locks: a poll takes %.3f s, one every %v: %.2f %% of the time, 2 allowed\n",
		locks, each, s.Interval.Round(time.Millisecond), 100*share)
	if share > 0.03 { // the server may spend 2 %; the test also measures scheduling and the network
		t.Errorf("%.2f %% of the time in polls, want at most 3", 100*share)
	}
	if n := strings.Count(log.String(), "polling less often"); n != 1 {
		t.Errorf("%d lines, want 1:\n%s", n, log)
	}
	exec(t, crowd, "SELECT pg_advisory_unlock_all()")
	await(t, w, "the configured pace again", func(s lockwatch.Snapshot) bool {
		return s.Interval == every &&
			s.ServerLocks < 100
	})
	pgtest.Eventually(t, patience, "one line says so", func() (bool, string) {
		return strings.Count(log.String(), "polling at the configured interval again") == 1, log.String()
	})
}

// backends returns the number of exporters' sessions on the server.
func backends(t *testing.T, conn *pgx.Conn) (n int) {
	t.Helper()
	const count = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'leader-exporter'"
	if err := conn.QueryRow(t.Context(), count).Scan(&n); err != nil {
		t.Fatal(err)
	}
	return n
}

//go:build long

package leader_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// startStandbys starts a leader and then n standbys, each with a pool of one connection. The pools ping before each
// check, as they do with the default interval.
func startStandbys(t *testing.T, server *pgserver.Server, n int, checkInterval time.Duration) []*replica {
	t.Helper()
	db := &pgtest.DB{DSN: server.DSN("postgres")}
	replicas := make([]*replica, n+1)
	for i := range replicas {
		replicas[i] = newReplica(t, db.Pool(t, alwaysPing, func(c *pgxpool.Config) {
			c.MaxConns = 1
			c.ConnConfig.RuntimeParams["application_name"] = "standbys"
		}), checkInterval).run(t)
		pgtest.Eventually(t, maxWait, "the replica has made its first check", func() (bool, string) {
			return replicas[i].IsLeader() || replicas[i].pool.Stat().AcquireCount() > 0 && replicas[0].IsLeader(),
				strings.Join(replicas[i].logs.With(""), "\n")
		})
	}
	return replicas
}

// newConnections returns how many connections the replicas have opened.
func newConnections(replicas []*replica) (n int64) {
	for _, r := range replicas {
		n += r.pool.Stat().NewConnsCount()
	}
	return n
}

// waitingSessions returns the number of sessions that wait for an LWLock inside the server, and describes those that
// wait for another lock.
func waitingSessions(t *testing.T, admin *pgx.Conn) (lwlocks int, locks []string) {
	t.Helper()
	rows, err := admin.Query(t.Context(), `SELECT concat_ws(' ', wait_event_type, wait_event, 'of backend', pid)
		FROM pg_stat_activity WHERE application_name LIKE 'standbys%' AND wait_event_type IN ('Lock', 'LWLock')
		UNION ALL SELECT concat_ws(' ', locktype, mode, 'not granted to backend', pid) FROM pg_locks WHERE NOT granted`)
	if err != nil {
		t.Fatal(err)
	}
	found, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range found {
		if strings.HasPrefix(f, "LWLock ") {
			lwlocks++
		} else {
			locks = append(locks, f)
		}
	}
	return lwlocks, locks
}

// cpuTimes returns the CPU time of each process of the server, except for the backend of admin.
func cpuTimes(t *testing.T, admin *pgx.Conn) map[string]time.Duration {
	t.Helper()
	var postmaster string
	const firstLine = `SELECT split_part(pg_read_file('postmaster.pid'), E'\n', 1)`
	if err := admin.QueryRow(t.Context(), firstLine).Scan(&postmaster); err != nil {
		t.Fatal(err)
	}
	children, err := os.ReadFile(fmt.Sprintf("/proc/%[1]s/task/%[1]s/children", postmaster))
	if err != nil {
		t.Fatal(err)
	}
	times := make(map[string]time.Duration)
	for _, pid := range append(strings.Fields(string(children)), postmaster) {
		if pid == strconv.Itoa(int(admin.PgConn().PID())) {
			continue
		}
		// Do not read utime and stime in /proc/PID/stat: their unit is 10 ms, and a backend uses less than that.
		stat, err := os.ReadFile("/proc/" + pid + "/schedstat")
		if err != nil {
			t.Fatal(err)
		}
		running, _, _ := strings.Cut(string(stat), " ")
		if times[pid], err = time.ParseDuration(running + "ns"); err != nil {
			t.Fatal(err)
		}
	}
	return times
}

// cpuTimeBetween returns the CPU time between two samples. It ignores processes that have ended.
func cpuTimeBetween(before, after map[string]time.Duration) (sum time.Duration) {
	for pid, at := range after {
		sum += at - before[pid]
	}
	return sum
}

// loadSample is what the server did during some intervals.
type loadSample struct {
	samples, lwlocks int      // lwlocks: sessions that waited for an LWLock
	locks            []string // sessions that waited for another lock
	leaders          []int    // number of leaders in each sample
	newConnections   int64
	wall, busy       time.Duration
}

// measureLoad looks at all sessions fifty times per interval.
func measureLoad(t *testing.T, admin *pgx.Conn, replicas []*replica, checkInterval time.Duration,
	intervals int,
) (seen loadSample) {
	t.Helper()
	ticker := time.NewTicker(checkInterval / 50)
	defer ticker.Stop()
	connections, before, begin := newConnections(replicas), cpuTimes(t, admin), time.Now()
	for ; time.Since(begin) < time.Duration(intervals)*checkInterval; <-ticker.C {
		lwlocks, locks := waitingSessions(t, admin)
		seen.samples++
		seen.lwlocks += lwlocks
		seen.locks = append(seen.locks, locks...)
		seen.leaders = append(seen.leaders, len(leaders(replicas)))
	}
	seen.wall, seen.busy = time.Since(begin), cpuTimeBetween(before, cpuTimes(t, admin))
	seen.newConnections = newConnections(replicas) - connections
	return seen
}

// R2, R8: With a leader and 200 standbys, no session waits for a lock, and almost none waits for an LWLock. One replica
// leads all the time.
func TestCostOfManyStandbys(t *testing.T) {
	const standbys, checkInterval, intervals = 200, time.Second, 5
	settings := map[string]string{"autovacuum": "off", "max_connections": "300"}
	server := pgtest.Cluster(t, pgserver.Options{Settings: settings})
	admin := (&pgtest.DB{DSN: server.DSN("postgres")}).Connect(t)
	replicas := startStandbys(t, server, standbys, checkInterval)
	before, lost := countLogLines(replicas, "WARN"), countLogLines(replicas, "lock lost")
	seen := measureLoad(t, admin, replicas, checkInterval, intervals)
	timeouts := countLogLines(replicas, "WARN") - before
	if len(seen.locks) > 0 {
		t.Errorf("sessions that wait for a lock: %q", seen.locks)
	}
	// On a busy machine, a check can time out. That costs a connection (R7) or the term (R8).
	if seen.newConnections > int64(timeouts) {
		t.Errorf("%d new connections after %d timeouts", seen.newConnections, timeouts)
	}
	if countLogLines(replicas, "lock lost") == lost && (slices.Min(seen.leaders) != 1 || slices.Max(seen.leaders) != 1) {
		t.Errorf("numbers of leaders: %v, want 1", seen.leaders)
	}
	lwlocks := 100 * float64(seen.lwlocks) / float64(seen.samples*len(replicas))
	if lwlocks > 1 {
		t.Errorf("%.2f %% of all sessions wait for an LWLock", lwlocks)
	}
	share := 100 * seen.busy.Seconds() / seen.wall.Seconds()
	fmt.Printf("cost: a leader and %d standbys use %.2f %% of one core with an interval of %v, so %.2f %% with %v; "+
		"%d samples: no session waits for a lock, %.3f %% wait for an LWLock; "+
		"%d timeouts\n",
		standbys, share, checkInterval, share*checkInterval.Seconds()/leader.DefaultCheckInterval.Seconds(),
		leader.DefaultCheckInterval,
		seen.samples, lwlocks, timeouts)
}

// countLogLines returns how many log lines of the replicas contain the text.
func countLogLines(replicas []*replica, text string) (n int) {
	for _, r := range replicas {
		n += len(r.logs.With(text))
	}
	return n
}

func alwaysPing(c *pgxpool.Config) {
	c.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return true }
}

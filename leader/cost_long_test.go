//go:build long

package leader_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// The tests count the checks of many replicas. A single replica would need minutes, or an interval that is too short
// for a busy machine.
const (
	replicaCount = 40
	checkCount   = 1000
	costInterval = time.Second
)

// takeLock takes the lock, so that all replicas are standbys.
func takeLock(t *testing.T, admin *pgx.Conn) {
	t.Helper()
	if _, err := admin.Exec(t.Context(), "SELECT pg_advisory_lock(1886156915, 1)"); err != nil {
		t.Fatal(err)
	}
}

// requireOneRoundTrip observes a thousand checks. Each one must send the same single statement on an existing
// connection, and change nothing on the server. In 12 checks, a replica may open that many connections for a primary
// check.
//
// On a busy machine, a check can time out. That costs a connection (R7) or the term (R8), so the test then ignores the
// replica for a while.
func requireOneRoundTrip(t *testing.T, name, statement string, primaryChecks int, admin *pgx.Conn,
	replicas []*tracedReplica,
) {
	t.Helper()
	checks, length, quietSamples := 0, 0, 0
	for begin := time.Now(); checks < checkCount || quietSamples == 0; {
		if time.Since(begin) > 4*maxWait {
			t.Fatalf("within %v, there were only %d checks and %d samples without a new term", 4*maxWait, checks,
				quietSamples)
		}
		s := takeSample(t, admin, replicas, statement)
		for i, sent := range s.sent {
			if s.lines[i] > 0 {
				continue
			}
			most := primaryChecks * (1 + len(sent)/12)
			sent = slices.DeleteFunc(sent, isPrimaryCheck)
			requireChecks(t, sent, statement, s.took)
			if s.opened[i] > most {
				t.Fatalf("a replica opened %d connections", s.opened[i])
			}
			checks, length = checks+len(sent), len(sent[0])
		}
		if s.terms == 0 {
			quietSamples++
			if s.before != s.after {
				t.Fatalf("the server wrote data: %+v, then %+v", s.before, s.after)
			}
		}
	}
	fmt.Printf("cost: %s: %d checks, a round trip of %d bytes each; "+
		"no new connection, no byte of WAL, no transaction id\n", name, checks, length)
}

func isPrimaryCheck(statement string) bool { return strings.Contains(statement, "'other server'") }

// sample has the statements and events of all replicas during some checks.
type sample struct {
	before, after serverStats
	took          time.Duration
	sent          [][]string // statements of each replica
	opened        []int      // connections that each replica opened
	lines         []int      // log lines of each replica
	terms         int        // log lines about terms, of all replicas
}

// takeSample lets each replica make ten checks.
func takeSample(t *testing.T, admin *pgx.Conn, replicas []*tracedReplica, statement string) (s sample) {
	t.Helper()
	for _, r := range replicas {
		s.lines = append(s.lines, -len(r.logs.With("")))
		s.terms -= len(r.logs.With("background leader lock"))
	}
	awaitSteadyChecks(t, replicas, statement)
	s.before = readServerStats(t, admin)
	begin, from := time.Now(), make([]int, len(replicas))
	for i, r := range replicas {
		sent, connections := r.sent(t)
		from[i] = len(sent)
		s.opened = append(s.opened, -connections)
	}
	for i, r := range replicas {
		r.awaitStatements(t, from[i]+10)
	}
	for i, r := range replicas {
		sent, connections := r.sent(t)
		s.sent = append(s.sent, sent[from[i]:])
		s.opened[i] += connections
	}
	s.took, s.after = time.Since(begin), readServerStats(t, admin)
	for i, r := range replicas {
		s.lines[i] += len(r.logs.With(""))
		s.terms += len(r.logs.With("background leader lock"))
	}
	return s
}

// awaitSteadyChecks waits until each replica has sent its check twice. Before that, it may still connect or get the
// lock.
func awaitSteadyChecks(t *testing.T, replicas []*tracedReplica, statement string) {
	t.Helper()
	from := make([]int, len(replicas))
	for i, r := range replicas {
		from[i] = len(r.awaitStatements(t, 1))
	}
	for i, r := range replicas {
		pgtest.Eventually(t, maxWait, "two checks with "+statement, func() (bool, string) {
			sent, _ := r.sent(t)
			return countContaining(sent[from[i]:], statement) >= 2, strings.Join(append(sent[from[i]:], r.logs.With("")...),
				"\n")
		})
	}
}

// countContaining returns how many statements contain the text.
func countContaining(statements []string, text string) (n int) {
	for _, s := range statements {
		if strings.Contains(s, text) {
			n++
		}
	}
	return n
}

// requireChecks fails the test unless the replica sent only this statement, and not too often.
func requireChecks(t *testing.T, sent []string, statement string, within time.Duration) {
	t.Helper()
	// A busy machine can delay checks, but never adds any.
	if most := int(within/costInterval) + 2; len(sent) > most {
		t.Fatalf("%d statements within %v, want at most %d: %q", len(sent), within, most, sent)
	}
	for _, s := range sent {
		if s != sent[0] || !strings.Contains(s, statement) {
			t.Fatalf("a check sent %q, want one statement with %q", s, statement)
		}
	}
}

// R2: A standby's check is one round trip on an existing connection. It writes nothing, uses no transaction id, and
// does not change the session.
func TestCostOfStandbyCheck(t *testing.T) {
	t.Parallel()
	server, admin := startQuietServer(t)
	takeLock(t, admin)
	replicas := make([]*tracedReplica, replicaCount)
	sessions, acquired := make([]string, replicaCount), make([]int64, replicaCount)
	for i := range replicas {
		replicas[i] = newTracedReplica(t, server, costInterval, neverPing)
		sessions[i] = replicas[i].sessionState(t)
		acquired[i] = replicas[i].pool.Stat().AcquireCount()
		replicas[i].run(t)
		replicas[i].awaitStatements(t, 1)
	}
	requireOneRoundTrip(t, "a standby", "pg_try_advisory_lock", 0, admin, replicas)
	withoutTimeout := 0
	for i, r := range replicas {
		r.stop()
		<-r.returned
		if len(r.logs.With("WARN")) > 0 {
			continue // a check timed out, so the replica has a new session
		}
		withoutTimeout++
		checks := r.pool.Stat().AcquireCount() - acquired[i]
		const detectPooler = 1 // by the first check
		if sent, connections := r.sent(t); int64(len(sent))-acquired[i] != checks+detectPooler || connections != 1 {
			t.Errorf("%d checks took %d round trips on %d connections", checks, int64(len(sent))-acquired[i], connections)
		}
		if got := r.sessionState(t); got != sessions[i] {
			t.Errorf("the session changed from %q to %q", sessions[i], got)
		}
	}
	if withoutTimeout == 0 {
		t.Error("each standby had a timeout")
	}
}

// R4, R8: A leader's check is one round trip on the lock connection. It writes nothing. The leader opens no other
// connection, except for its primary check.
func TestCostOfLeaderCheck(t *testing.T) {
	t.Parallel()
	server, admin := startQuietServer(t)
	replicas := make([]*tracedReplica, replicaCount)
	for i := range replicas {
		replicas[i] = newTracedReplica(t, server, costInterval, neverPing, uniqueKey(i))
		replicas[i].run(t)
		replicas[i].awaitStatements(t, 1)
	}
	requireOneRoundTrip(t, "a leader", "SELECT 1", 1, admin, replicas)
}

// R2, R8: pgxpool pings a connection that was idle for over a second. So with a longer interval, a standby's check
// takes two round trips, unless ShouldPing prevents the ping.
func TestCostOfPoolPings(t *testing.T) {
	t.Parallel()
	const above, checks, ping, lock = 1500 * time.Millisecond, 3, "-- ping", "pg_try_advisory_lock"
	server, admin := startQuietServer(t)
	takeLock(t, admin)
	for _, c := range []struct {
		name      string
		shape     func(*pgxpool.Config)
		configure func(*leader.Config)
		check     string
		pings     int
	}{
		{"a standby", defaultPing, func(*leader.Config) {}, lock, checks},
		{"a standby without pings", neverPing, func(*leader.Config) {}, lock, 0},
		{"a leader", defaultPing, uniqueKey(0), "SELECT 1", 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := newTracedReplica(t, server, above, c.shape, c.configure)
			r.run(t)
			measureWithoutWarnings(t, []*replica{r.replica}, func() (verify func()) {
				n := len(r.awaitStatements(t, 1))
				const first = 4 // at most, after the first one: those of a new term, and the primary check
				from := len(r.awaitStatements(t, n+first))
				sent := r.awaitStatements(t, from+c.pings+checks)[from : from+c.pings+checks]
				return func() {
					pings, asked := countContaining(sent, ping), countContaining(sent, c.check)
					if pings != c.pings || asked != checks {
						t.Errorf("%d pings and %d checks, want %d and %d: %q", pings, asked, c.pings, checks, sent)
					}
					fmt.Printf("cost: %s, interval %v: %d checks, %d round trips\n", c.name, above, asked, len(sent))
				}
			})
		})
	}
}

func defaultPing(*pgxpool.Config) {}

// uniqueKey gives each replica its own lock.
func uniqueKey(i int) func(*leader.Config) {
	return func(c *leader.Config) { c.Key = lockkey.Pair(1886156915, int32(i+2)) }
}

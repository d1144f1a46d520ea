//go:build long

package leader_test

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// tracedReplica is a replica with a proxy that records what it sends.
type tracedReplica struct {
	*replica
	proxy *faultproxy.Proxy
}

// newTracedReplica creates a replica with its own proxy and a pool of one connection.
func newTracedReplica(t *testing.T, server *pgserver.Server, checkInterval time.Duration, shape func(*pgxpool.Config),
	configure ...func(*leader.Config),
) *tracedReplica {
	t.Helper()
	proxy, through := startProxy(t, server)
	proxy.Record()
	pool := (&pgtest.DB{DSN: server.DSN("postgres")}).Pool(t, shape, through, func(c *pgxpool.Config) { c.MaxConns = 1 })
	return &tracedReplica{replica: newReplica(t, pool, checkInterval, configure...), proxy: proxy}
}

// sent returns the statements so far, and the number of connections. Each statement is one round trip. It fails the
// test if the replica uses another protocol than the simple query protocol.
func (r *tracedReplica) sent(t *testing.T) (statements []string, connections int) {
	t.Helper()
	for sent := r.proxy.Sent(); len(sent) >= 5; {
		messageType, length := sent[0], 1+int(binary.BigEndian.Uint32(sent[1:]))
		if messageType == 0 { // The startup message has no type. Its first byte is 0, because it is short.
			messageType, length = 'S', int(binary.BigEndian.Uint32(sent))
		}
		if len(sent) < length {
			break
		}
		switch messageType {
		case 'S':
			connections++
		case 'Q':
			statements = append(statements, string(sent[5:length-1]))
		case 'X':
		default:
			t.Fatalf("the replica sent a message of type %q", messageType)
		}
		sent = sent[length:]
	}
	return statements, connections
}

// awaitStatements waits until the replica has sent n statements, and returns them.
func (r *tracedReplica) awaitStatements(t *testing.T, n int) (statements []string) {
	t.Helper()
	pgtest.Eventually(t, maxWait, fmt.Sprint(n, " statements"), func() (bool, string) {
		statements, _ = r.sent(t)
		return len(statements) >= n, fmt.Sprintf("%d; log:\n%s", len(statements), strings.Join(r.logs.With(""), "\n"))
	})
	return statements
}

// sessionState describes the session in the replica's pool: its settings, locks, prepared statements and channels.
func (r *tracedReplica) sessionState(t *testing.T) (state string) {
	t.Helper()
	err := r.pool.QueryRow(t.Context(), `SELECT concat_ws('; ', pg_backend_pid(),
		(SELECT string_agg(name || '=' || setting, ', ' ORDER BY name) FROM pg_settings WHERE source = 'session'),
		(SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'advisory'),
		(SELECT count(*) FROM pg_prepared_statements), (SELECT count(*) FROM pg_listening_channels()))`,
		pgx.QueryExecModeSimpleProtocol).Scan(&state)
	if err != nil {
		t.Fatal(err)
	}
	return state
}

// measureWithoutWarnings repeats the measurement until no check timed out meanwhile, and then verifies it. On a busy
// machine, a check can time out. That costs a connection (R7) or the term (R8).
func measureWithoutWarnings(t *testing.T, replicas []*replica, measure func() (verify func())) {
	t.Helper()
	for begin := time.Now(); ; {
		before := countLogLines(replicas, "WARN")
		verify := measure()
		switch {
		case countLogLines(replicas, "WARN") == before:
			verify()
			return
		case time.Since(begin) > 4*maxWait:
			t.Fatalf("checks timed out in each measurement within %v", 4*maxWait)
		}
	}
}

// serverStats shows how much the server has written.
type serverStats struct {
	WAL     int64 // bytes since initdb
	NextXID int64
}

func readServerStats(t *testing.T, admin *pgx.Conn) serverStats {
	t.Helper()
	rows, err := admin.Query(t.Context(), `SELECT pg_wal_lsn_diff(pg_current_wal_insert_lsn(), '0/0')::bigint,
		pg_snapshot_xmax(pg_current_snapshot())::text::bigint`)
	if err != nil {
		t.Fatal(err)
	}
	stats, err := pgx.CollectExactlyOneRow(rows, pgx.RowToStructByPos[serverStats])
	if err != nil {
		t.Fatal(err)
	}
	return stats
}

// startQuietServer starts a server that writes nothing in the background.
func startQuietServer(t *testing.T) (*pgserver.Server, *pgx.Conn) {
	t.Helper()
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{
		"autovacuum": "off", "checkpoint_timeout": "1d", "wal_level": "minimal", "max_wal_senders": "0",
	}})
	return server, (&pgtest.DB{DSN: server.DSN("postgres")}).Connect(t)
}

package leader_test

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgconn/ctxwatch"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// contextWatchers returns the two ways in which pgx can react to a timeout. By default, it closes the connection. It
// can also send a cancel request and keep the connection.
func contextWatchers() map[string]func(*pgxpool.Config) {
	return map[string]func(*pgxpool.Config){
		"deadline": func(*pgxpool.Config) {},
		"cancel request": func(c *pgxpool.Config) {
			c.ConnConfig.BuildContextWatcherHandler = func(conn *pgconn.PgConn) ctxwatch.Handler {
				return &pgconn.CancelRequestContextWatcherHandler{Conn: conn, DeadlineDelay: time.Minute}
			}
		},
	}
}

// timeUntil waits until the condition holds, and returns the time since begin. It checks every millisecond of the
// bubble's clock, after everything else that is due at that instant.
func timeUntil(begin time.Time, condition func() bool) time.Duration {
	const limit = time.Hour
	synctest.Wait()
	for !condition() && time.Since(begin) < limit {
		synctest.Sleep(time.Millisecond)
	}
	return time.Since(begin)
}

// terminateHolder ends the session that holds the lock.
func terminateHolder(t *testing.T, server *leadertest.Server) {
	t.Helper()
	_, pid, held := server.Holder(lockkey.BackgroundLeader())
	if !held || !server.Terminate(pid) {
		t.Fatalf("no session to terminate: lock held %v by %d", held, pid)
	}
}

func defaultKey() lockkey.Key { return lockkey.BackgroundLeader() }

func decimal(n uint32) string { return strconv.FormatUint(uint64(n), 10) }

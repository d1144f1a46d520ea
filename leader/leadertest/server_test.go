package leadertest_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

const (
	takeLock = "SELECT pg_try_advisory_lock(1886156915, 1)"
	unlock   = "SELECT pg_advisory_unlock(1886156915, 1)"
)

// queryValue runs a statement and returns its value.
func queryValue(t *testing.T, conn *pgxpool.Conn, statement string) string {
	t.Helper()
	var value string
	if err := conn.QueryRow(t.Context(), statement).Scan(&value); err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
	return value
}

// acquire returns a connection from a new pool of the client.
func acquire(t *testing.T, client *leadertest.Client) *pgxpool.Conn {
	t.Helper()
	conn, err := client.Pool(t).Acquire(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Release)
	return conn
}

func TestServerCountsLocksLikePostgreSQL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		a, b := acquire(t, server.Client("a")), acquire(t, server.Client("b"))
		for i, step := range []struct {
			conn            *pgxpool.Conn
			statement, want string
		}{
			{a, takeLock, "t"},
			{a, takeLock, "t"},
			{b, takeLock, "f"},
			{a, unlock, "t"},
			{b, takeLock, "f"},
			{a, unlock, "t"},
			{a, unlock, "f"},
			{b, takeLock, "t"},
		} {
			if got := queryValue(t, step.conn, step.statement); got != step.want {
				t.Errorf("step %d: %s = %s, want %s", i, step.statement, got, step.want)
			}
		}
		if client, pid, held := server.Holder(lockkey.BackgroundLeader()); client != "b" || pid != b.Conn().PgConn().PID() ||
			!held {
			t.Errorf("Holder = %s, %d, %v; want b's backend", client, pid, held)
		}
	})
}

func TestTerminateReleasesLocksAndReportsReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		a := acquire(t, server.Client("a"))
		queryValue(t, a, takeLock)
		pid := a.Conn().PgConn().PID()
		if !server.Terminate(pid) || server.Terminate(pid) {
			t.Error("Terminate: want true once, then false")
		}
		if _, _, held := server.Holder(lockkey.BackgroundLeader()); held {
			t.Error("the lock is still held after its session ended")
		}
		_, err := a.Exec(t.Context(), "SELECT 1")
		var pgErr *pgconn.PgError
		if !errors.As(err, &pgErr) || pgErr.Code != "57P01" {
			t.Errorf("statement on a terminated session: %v; want SQLSTATE 57P01", err)
		}
	})
}

func TestCutHidesStatementsAndDisconnects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		client := server.Client("a")
		a := acquire(t, client)
		queryValue(t, a, takeLock)
		client.Cut()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := a.Exec(ctx, "SELECT 1"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("statement through a cut network: %v; want a timeout", err)
		}
		_ = a.Conn().PgConn().Conn().Close()
		time.Sleep(time.Hour)
		if _, _, held := server.Holder(lockkey.BackgroundLeader()); !held {
			t.Error("the server noticed the disconnect through a cut network")
		}
		client.Heal()
		<-a.Conn().PgConn().CleanupDone()
		synctest.Wait()
		if _, _, held := server.Holder(lockkey.BackgroundLeader()); held {
			t.Error("the server did not notice the disconnect after Heal")
		}
	})
}

func TestDelayAppliesToRepliesOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		client := server.Client("a")
		a := acquire(t, client)
		client.Delay(3 * time.Second)
		begin := time.Now()
		go func() {
			time.Sleep(time.Second)
			if _, _, held := server.Holder(lockkey.BackgroundLeader()); !held {
				t.Error("the statement was delayed too")
			}
		}()
		queryValue(t, a, takeLock)
		if took := time.Since(begin); took != 3*time.Second {
			t.Errorf("reply after %v, want 3s", took)
		}
	})
}

// Each reply is due at the instant at which its session times out. It takes many sessions to see both orders.
func TestDueReplyArrivesBeforeEndOfSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client := leadertest.NewServer(t).Client("a")
		conns := make([]*pgxpool.Conn, 500)
		for i := range conns {
			conns[i] = acquire(t, client)
		}
		client.Delay(time.Second)
		var statements sync.WaitGroup
		for _, conn := range conns {
			statements.Go(func() {
				if _, err := conn.Exec(t.Context(), "SELECT set_config('idle_session_timeout', '1000', false)"); err != nil {
					t.Errorf("the reply is lost: %v", err)
				}
			})
		}
		statements.Wait()
	})
}

func TestNotificationsArriveBeforeEndOfSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		conn := acquire(t, server.Client("a")).Conn()
		if _, err := conn.Exec(t.Context(), "LISTEN news"); err != nil {
			t.Fatal(err)
		}
		const sent = 10
		for range sent {
			server.Notify("news")
		}
		server.Terminate(conn.PgConn().PID())
		for i := range sent {
			if _, err := conn.WaitForNotification(t.Context()); err != nil {
				t.Fatalf("after %d of %d notifications: %v", i, sent, err)
			}
		}
		var ended *pgconn.PgError
		if _, err := conn.WaitForNotification(t.Context()); !errors.As(err, &ended) || ended.Code != "57P01" {
			t.Errorf("after the notifications: %v; want SQLSTATE 57P01", err)
		}
	})
}

func TestStoppedServerRejectsConnectionsUntilStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		pool := server.Client("a").Pool(t)
		server.Stop()
		if err := pool.Ping(t.Context()); err == nil {
			t.Error("Ping of a stopped server: no error")
		}
		server.Start()
		if err := pool.Ping(t.Context()); err != nil {
			t.Errorf("Ping after Start: %v", err)
		}
		if got := server.Sessions(); got != 1 {
			t.Errorf("Sessions = %d, want 1", got)
		}
	})
}

func TestServerAnswersOnlyScriptedStatements(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		server.Script("SELECT count FROM jobs", "7")
		a := acquire(t, server.Client("a"))
		if got := queryValue(t, a, "SELECT count FROM jobs"); got != "7" {
			t.Errorf("scripted statement = %s, want 7", got)
		}
		var pgErr *pgconn.PgError
		if _, err := a.Exec(t.Context(), "DROP TABLE jobs"); !errors.As(err, &pgErr) || pgErr.Code != "0A000" {
			t.Errorf("unknown statement: %v; want SQLSTATE 0A000", err)
		}
		statements := server.Statements()
		if last := statements[len(statements)-1]; last.SQL != "DROP TABLE jobs" || last.Client != "a" {
			t.Errorf("last statement = %+v", last)
		}
	})
}

func TestExample(t *testing.T) { testFailover(t) }

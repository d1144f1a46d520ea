package readme

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// The program of docs/high-availability.md has the lock over a direct connection, and writes through PgBouncer in
// transaction mode. If it loses the lock and is not told, PostgreSQL refuses what it writes.
func TestProgramOfHighAvailabilityWritesThroughPooler(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{})
	if err := server.Exec(t.Context(), "postgres",
		`CREATE TABLE accounts (id int, balance int); INSERT INTO accounts VALUES (7, 0)`); err != nil {
		t.Fatal(err)
	}
	bouncer, err := pgbouncer.Start(t.Context(), pgbouncer.Options{Server: server, Mode: "transaction"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = bouncer.Close() })
	direct, err := faultproxy.Start(fmt.Sprintf("127.0.0.1:%d", server.Port()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(direct.Close)

	program := replace(t, example(t, "pooler"), "time.Second", "100*time.Millisecond")
	path := filepath.Join(t.TempDir(), "main.go")
	if err := os.WriteFile(path, []byte(program), 0o644); err != nil {
		t.Fatal(err)
	}
	settings := manual.Block(t, "sh", "export DIRECT_URL")
	settings = replace(t, settings, "app:secret@db.example.com/app", "postgres@"+direct.Addr()+"/postgres")
	settings = replace(t, settings, "postgres://app:secret@pgbouncer.example.com/app?sslmode=verify-full",
		bouncer.DSN("postgres"))
	settings = replace(t, settings, "sslmode=verify-full", "sslmode=disable")
	replica := startTerminal(t, root, os.Environ(), settings+"go run "+path)

	conn := (&pgtest.DB{DSN: server.DSN("postgres"), Server: server}).Connect(t)
	balance := func() (balance int) {
		if err := conn.QueryRow(t.Context(), `SELECT balance FROM accounts`).Scan(&balance); err != nil {
			t.Fatal(err)
		}
		return balance
	}
	pgtest.Eventually(t, maxWait, "the leader writes", func() (bool, string) {
		return balance() >= 5, replica.output.String()
	})
	direct.Isolate()
	replica.await(t, leader.ErrLeadershipLost.Error())
	left := balance()
	replica.await(t, "background leader lock lost") // until here, it tried to write
	if got := balance(); got != left {
		t.Errorf("the balance rose from %d to %d after the lock was lost", left, got)
	}
	replica.pressCtrlC(t)
}

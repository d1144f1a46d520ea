package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// testFile is the path of a file that a test can change, such as a configuration or a password.
type testFile string

func newTestFile(t *testing.T, content string) testFile {
	t.Helper()
	f := testFile(filepath.Join(t.TempDir(), "file"))
	f.write(t, content)
	return f
}

func (f testFile) write(t *testing.T, content string) {
	t.Helper()
	if err := os.WriteFile(string(f), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// reload sends POST /-/reload, and returns the status and the body.
func (e *exporter) reload(t *testing.T) (status int, body string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, e.url+"/-/reload", nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(content)
}

// hold takes the leader's lock in the database until the test ends.
func hold(t *testing.T, dsn string) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), dsn)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	if _, err := conn.Exec(t.Context(), "SELECT pg_advisory_lock(1886156915, 1)"); err != nil {
		t.Fatal(err)
	}
	return conn
}

func TestTargetsAreIndependent(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	hold(t, db.DSN)
	file := newTestFile(t, fmt.Sprintf(`
targets:
  - {name: up, dsn: '%s', labels: {deployment: eu}}
  - {name: down, dsn: 'postgres://postgres@%s/postgres?sslmode=disable', labels: {deployment: us}}
`, db.DSN, freeAddress(t)))
	e := startExporter(t, "--config.file="+string(file))
	e.awaitMetrics(t, []string{
		`leader_lock_up{deployment="eu",target="up"} 1`,
		`leader_lock_up{deployment="us",target="down"} 0`,
		`leader_lock_held{datname="test_\d+",deployment="eu",election="",lock="background-leader",target="up"} 1`,
		`leader_exporter_config_last_reload_successful 1`,
	}, `leader_lock_held{[^}]*target="down"`)
}

// A reload keeps the counters of unchanged targets. If the new file has a mistake, the old configuration stays.
func TestReloadKeepsCountersAndTheLastValidConfiguration(t *testing.T) {
	first, second := pgtest.Database(t), pgtest.Database(t)
	target := func(name, dsn string) string { return fmt.Sprintf("  - {name: %s, dsn: '%s'}\n", name, dsn) }
	file := newTestFile(t, "targets:\n"+target("a", first.DSN))
	e := startExporter(t, "--config.file="+string(file), "--web.enable-lifecycle")
	for range 3 { // a new watcher would not know these terms
		conn := hold(t, first.DSN)
		e.awaitMetrics(t, []string{fmt.Sprintf(`leader_lock_holder_pid{.*target="a"} %d\n`, conn.PgConn().PID())})
		if err := conn.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		e.awaitMetrics(t, []string{`leader_lock_held{.*target="a"} 0`})
	}

	// The target "a" is now in another line, but has not changed.
	file.write(t, "# a line\ntargets:\n"+target("b", second.DSN)+target("a", first.DSN))
	if status, body := e.reload(t); status != http.StatusOK || body != "configuration reloaded\n" {
		t.Errorf("reload: %d %s", status, body)
	}
	e.awaitMetrics(t, []string{`leader_lock_terms_total{.*target="a"} 3\n`, `leader_lock_up{target="b"} 1`})

	file.write(t, "targets:\n  - name: a\n    dsm: S3CRET\n")
	if status, body := e.reload(t); status != http.StatusInternalServerError || strings.Contains(body, "dsm") {
		t.Errorf("reload of a broken file: %d %s", status, body)
	}
	if log := e.awaitLog(t, string(file)+":3: targets[0].dsm: unknown key"); strings.Contains(log, "S3CRET") {
		t.Errorf("the log has the value:\n%s", log)
	}
	e.awaitMetrics(t, []string{
		`leader_exporter_config_last_reload_successful 0`, `leader_lock_terms_total{.*target="a"} 3\n`,
		`leader_lock_up{target="b"} 1`,
	})

	file.write(t, "targets:\n"+target("b", second.DSN))
	if err := syscall.Kill(os.Getpid(), syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	e.awaitMetrics(t, []string{`leader_exporter_config_last_reload_successful 1`, `leader_lock_up{target="b"} 1`},
		`target="a"`)
	admin := first.Connect(t)
	pgtest.Eventually(t, patience, "the target that is gone has no session", func() (bool, string) {
		var left int
		err := admin.QueryRow(t.Context(),
			"SELECT count(*) FROM pg_stat_activity WHERE application_name = 'leader-exporter' AND datname = $1",
			first.Name).Scan(&left)
		return err == nil && left == 0, fmt.Sprint(left, err)
	})
}

func TestReloadByHTTPIsOffByDefault(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	e := startExporter(t)
	if status, body := e.reload(t); status != http.StatusForbidden || !strings.Contains(body, "--web.enable-lifecycle") {
		t.Errorf("reload: %d %s", status, body)
	}
}

// newPasswordServer starts a server with the role watcher, which needs a password. The function rotate changes it.
func newPasswordServer(t *testing.T) (server *pgserver.Server, rotate func(password string)) {
	t.Helper()
	server = pgtest.Cluster(t, pgserver.Options{HBA: []string{
		"local all all trust", "host all postgres all trust", "host all watcher all scram-sha-256",
	}})
	if err := server.Exec(t.Context(), "postgres", "CREATE ROLE watcher"); err != nil {
		t.Fatal(err)
	}
	return server, func(password string) {
		t.Helper()
		if err := server.Exec(t.Context(), "postgres", "ALTER ROLE watcher LOGIN PASSWORD '"+password+"'"); err != nil {
			t.Fatal(err)
		}
	}
}

// The command runs once for several connections, and again when the server refuses the password.
func TestPasswordCommandRunsAgainAfterRefusedLogin(t *testing.T) {
	server, rotate := newPasswordServer(t)
	secret, runs := newTestFile(t, "first\n"), newTestFile(t, "")
	rotate("first")
	t.Setenv("LEADER_EXPORTER_DSN", strings.Replace(server.DSN("postgres"), "postgres@", "watcher@", 1))
	e := startExporter(t, "--config.file="+string(newTestFile(t, fmt.Sprintf( // reading jobs would run it too
		`targets: [{name: a, dsn: "${LEADER_EXPORTER_DSN}", jobs: none, password_command: [sh, -c, %q]}]`,
		fmt.Sprintf("echo run >>%s; cat %s", runs, secret)))))
	reconnect := func(runsAfterwards string) {
		t.Helper()
		pid := 0
		admin := hold(t, server.DSN("postgres"))
		defer admin.Close(t.Context())
		watcher := `SELECT pid FROM pg_stat_activity WHERE usename = 'watcher' AND pid <> $1`
		pgtest.Eventually(t, patience, "the exporter is connected", func() (bool, string) {
			err := admin.QueryRow(t.Context(), watcher, 0).Scan(&pid)
			return err == nil, fmt.Sprint(err)
		})
		if _, err := admin.Exec(t.Context(), `SELECT pg_terminate_backend($1)`, pid); err != nil {
			t.Fatal(err)
		}
		pgtest.Eventually(t, patience, "the exporter has connected again", func() (bool, string) {
			err := admin.QueryRow(t.Context(), watcher, pid).Scan(&pid)
			return err == nil, fmt.Sprint(err, e.log)
		})
		if got, err := os.ReadFile(string(runs)); err != nil || string(got) != runsAfterwards {
			t.Errorf("runs of the command: %q, %v; want %q", got, err, runsAfterwards)
		}
	}
	reconnect("run\n")
	secret.write(t, "second\n")
	rotate("second")
	reconnect("run\nrun\n")
}

// This works without a reload.
func TestRotatedPasswordIsReadAtTheNextConnect(t *testing.T) {
	t.Parallel()
	server, rotate := newPasswordServer(t)
	rotate("first")
	secret := newTestFile(t, "first\n")
	file := newTestFile(t, fmt.Sprintf("targets:\n  - {name: a, dsn: '%s', password_file: %s}\n",
		strings.Replace(server.DSN("postgres"), "postgres@", "watcher@", 1), secret))
	e := startExporter(t, "--config.file="+string(file))
	e.awaitMetrics(t, []string{`leader_lock_up{target="a"} 1`})
	rotate("second")
	terminate := "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'watcher'"
	if err := server.Exec(t.Context(), "postgres", terminate); err != nil {
		t.Fatal(err)
	}
	e.awaitMetrics(t, []string{`leader_lock_up{target="a"} 0`, `poll_failures_total{reason="auth",target="a"} [1-9]`})
	secret.write(t, "second\n")
	e.awaitMetrics(t, []string{`leader_lock_up{target="a"} 1`})
}

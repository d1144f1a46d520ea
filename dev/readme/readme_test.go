// Package readme runs what README.md and the documentation show.
package readme

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

const root = "../.."

// maxWait limits how long a test waits for a program. The first go run compiles all dependencies.
const maxWait = 5 * time.Minute

func TestMain(m *testing.M) { pgtest.Main(m) }

// A newcomer follows the tutorial, starting in an empty folder. The only changes are the path of the checkout, the
// database, the ports, and the spec that it suggests, but shorter.
func TestTutorialLeadsFromAnEmptyFolderToALeader(t *testing.T) {
	t.Parallel()
	const (
		shownDatabase = "postgres://postgres:secret@localhost/postgres?sslmode=disable"
		report        = "writing the invoice"
	)
	checkout, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	commands := func(text string) string { return manual.Block(t, "sh", text) }
	start, check := commands("REPLICA=replica-1"), commands("LEADER_EXPORTER_DSN='"+shownDatabase)
	folder := t.TempDir()
	// These flags share the builds of "make build".
	env := append(os.Environ(), "GOFLAGS=-trimpath", "CGO_ENABLED=0",
		"GOMODCACHE="+goenv(t, "GOMODCACHE"), "GOPATH="+t.TempDir(), "GOBIN=")
	shellIn(t, folder, env, replace(t, commands("go mod init"), "/path/to/checkout", "'"+checkout+"'"))
	program := replace(t, manual.Block(t, "go", report), "0 3 * * *", "@every 100ms")
	if err := os.WriteFile(filepath.Join(folder, "main.go"), []byte(program), 0o644); err != nil {
		t.Fatal(err)
	}

	db := pgtest.Database(t)
	start = replace(t, start, shownDatabase, db.DSN)
	startReplica := func(name string) (replica *terminal, address string) {
		address, err := freeport.Address()
		if err != nil {
			t.Fatal(err)
		}
		script := replace(t, replace(t, start, "replica-1", name), "localhost:8081", address)
		return startTerminal(t, folder, env, script), address
	}
	first, firstAddress := startReplica("replica-1")
	first.await(t, report)
	second, secondAddress := startReplica("replica-2")
	second.await(t, `holder="session`)
	awaitMetric(t, firstAddress, "plexsphere_background_leader 1")
	awaitMetric(t, secondAddress, "plexsphere_background_leader 0")
	requireHiddenCommandLine(t, firstAddress)
	shown := shellIn(t, checkout, env, strings.ReplaceAll(check, shownDatabase, db.DSN))
	if !strings.Contains(shown, "held") || !strings.Contains(shown, " replica-1 ") {
		t.Errorf("check does not show that replica-1 leads:\n%s", shown)
	}
	if output := second.output.String(); strings.Contains(output, report) {
		t.Errorf("both replicas write invoices:\n%s", output)
	}
	first.pressCtrlC(t)
	second.await(t, report)
	second.pressCtrlC(t)
	if twice := shellIn(t, folder, append(env, "DATABASE_URL="+db.DSN, "LC_ALL=C"),
		replace(t, commands("FROM invoices GROUP BY due"), "psql ", "psql -X --tuples-only --no-align ")); twice != "" {
		t.Errorf("invoices were written twice:\n%s", twice)
	}
	var isComplete bool
	if err := db.Connect(t).QueryRow(t.Context(), `SELECT count(*) > 0 AND bool_and(since IS NOT DISTINCT FROM previous)
		FROM (SELECT since, lag(until) OVER (ORDER BY due) AS previous FROM invoices) AS pairs`).
		Scan(&isComplete); err != nil || !isComplete {
		t.Errorf("want each invoice to begin where the last one ended; %v", err)
	}
	config := replace(t, manual.Block(t, "yaml", "rule_files: [/path/to"), "/path/to/checkout", checkout)
	if err := os.WriteFile(filepath.Join(folder, "prometheus.yml"), []byte(config), 0o644); err != nil {
		t.Fatal(err)
	}
	shellIn(t, folder, env, "promtool check config prometheus.yml")
}

// A deployment stops the README's program in the middle of its work.
func TestProgramOfTheREADMEStopsCleanlyAtSIGTERM(t *testing.T) {
	t.Parallel()
	const work = `log.Print("only the leader does this")`
	program := replace(t, manual.Block(t, "go", work), ":8081", "localhost:0")
	program = replace(t, program, work, `log.Print("began"); <-ctx.Done(); log.Print("ended")`)
	path := filepath.Join(t.TempDir(), "main")
	if err := os.WriteFile(path+".go", []byte(program), 0o644); err != nil {
		t.Fatal(err)
	}
	shell(t, "go build -o "+path+" "+path+".go")

	cmd := exec.Command(path)
	cmd.Env = append(os.Environ(), "DATABASE_URL="+pgtest.Database(t).DSN)
	replica := rig.Start(t, cmd)
	pgtest.Eventually(t, maxWait, "the work has begun", func() (bool, string) {
		return strings.Contains(replica.Log.String(), "began"), replica.Log.String()
	})

	replica.Stop() // requires the exit code 0
	if !strings.Contains(replica.Log.String(), "ended") {
		t.Error("the work was cut off")
	}
}

// Two replicas run the README's program, and the exporter serves the lines that the README shows.
func TestProgramOfTheREADMELeadsOnOneReplica(t *testing.T) {
	t.Parallel()
	const work = "only the leader does this"
	db := pgtest.Database(t)
	start := func() (replica *terminal, address string) {
		address, err := freeport.Address()
		if err != nil {
			t.Fatal(err)
		}
		return startProgram(t, replace(t, manual.Block(t, "go", work), ":8081", address), db), address
	}
	first, firstAddress := start()
	first.await(t, work)
	second, secondAddress := start()
	second.await(t, `holder="session`)
	awaitMetric(t, firstAddress, "plexsphere_background_leader 1")
	awaitMetric(t, secondAddress, "plexsphere_background_leader 0")
	requireHiddenCommandLine(t, firstAddress)

	cmd := exec.Command(rig.Commands(t) + "/leader-exporter")
	cmd.Env = append(os.Environ(), "LEADER_EXPORTER_DSN="+db.DSN)
	exporter := rig.Serve(t, cmd)
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	here := strings.NewReplacer(`datname="postgres"`, `datname="`+db.Name+`"`, "api-1", host)
	for line := range strings.Lines(manual.Block(t, "text", "leader_lock_holder_info{")) {
		awaitMetric(t, exporter.Address, here.Replace(strings.TrimSpace(line)))
	}
	if output := second.output.String(); strings.Contains(output, work) {
		t.Errorf("both replicas work:\n%s", output)
	}
	first.pressCtrlC(t)
	second.await(t, work)
}

// awaitMetric waits until the replica at that address publishes the line.
func awaitMetric(t *testing.T, address, line string) {
	t.Helper()
	pgtest.Eventually(t, time.Minute, address+" publishes "+line, func() (bool, string) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+"/metrics", nil)
		if err != nil {
			t.Fatal(err)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return false, err.Error()
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		return err == nil && strings.Contains(string(body), "\n"+line+"\n"), string(body)
	})
}

// awaitSession waits until a session with that application_name is connected to the database.
func awaitSession(t *testing.T, db *pgtest.DB, application string) {
	t.Helper()
	conn := db.Connect(t)
	pgtest.Eventually(t, maxWait, application+" is connected", func() (bool, string) {
		var connected bool
		err := conn.QueryRow(t.Context(), `SELECT EXISTS (SELECT FROM pg_stat_activity WHERE application_name = $1)`,
			application).Scan(&connected)
		return connected, fmt.Sprint(err)
	})
}

// terminal is a shell that runs in the foreground of a terminal of its own.
type terminal struct {
	process *child.Child
	output  syncbuf.Buffer
}

func startTerminal(t *testing.T, folder string, env []string, script string) *terminal {
	t.Helper()
	cmd := exec.Command("sh", "-e", "-c", script)
	term := new(terminal)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = folder, env, &term.output, &term.output
	var err error
	if term.process, err = child.Start(cmd, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Kill(-term.process.PID(), syscall.SIGKILL) }) // fails if all have ended
	return term
}

func (term *terminal) await(t *testing.T, text string) {
	t.Helper()
	pgtest.Eventually(t, maxWait, "the terminal shows "+text, func() (bool, string) {
		output := term.output.String()
		return strings.Contains(output, text), output
	})
}

// pressCtrlC interrupts all processes of the terminal, as its driver does, and waits for the shell.
func (term *terminal) pressCtrlC(t *testing.T) {
	t.Helper()
	if err := syscall.Kill(-term.process.PID(), syscall.SIGINT); err != nil {
		t.Error(err)
	}
	select {
	case <-term.process.Done():
	case <-time.After(30 * time.Second):
		t.Errorf("still running 30 s after Ctrl-C:\n%s", &term.output)
	}
}

// shell runs a script in the root of the repository.
func shell(t *testing.T, script string, env ...string) string {
	t.Helper()
	return shellIn(t, root, append(os.Environ(), env...), script)
}

func shellIn(t *testing.T, folder string, env []string, script string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-e", "-c", script)
	cmd.Dir, cmd.Env = folder, env
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s\n%s", err, script, out)
	}
	return string(out)
}

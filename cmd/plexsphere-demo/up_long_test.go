//go:build long

package main

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/demotest"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

const patience = 90 * time.Second

// demo is a running plexsphere-demo.
type demo struct{ *demotest.Demo }

// startDemo runs the command up with the flags.
func startDemo(t *testing.T, flags ...string) *demo {
	t.Helper()
	return &demo{demotest.Start(t, flags...)}
}

// await waits for output that matches the pattern, and returns the first match.
func (d *demo) await(t *testing.T, pattern string) []string {
	t.Helper()
	return d.Await(t, patience, pattern, 1)[0]
}

// requireExit waits until the demo exits. It fails the test if processes or files are left.
func (d *demo) requireExit(t *testing.T, want int) {
	t.Helper()
	_ = d.Cmd.Wait() // the exit code says more
	if code := d.Cmd.ProcessState.ExitCode(); code != want {
		t.Errorf("exit code %d, want %d:\n%s", code, want, d.Out)
	}
	files, err := os.ReadDir(d.Folder)
	if err != nil || len(files) > 0 {
		t.Errorf("the demo left %v, %v", files, err)
	}
	pgtest.Eventually(t, patience, "all processes have gone", func() (bool, string) {
		left := d.processes(t)
		return len(left) == 0, strings.Join(left, "\n")
	})
	if t.Failed() {
		t.FailNow() // the output that the test waits for will not come
	}
}

// interrupt stops the demo as Ctrl-C does, and requires this exit code.
func (d *demo) interrupt(t *testing.T, want int) {
	t.Helper()
	if err := d.Cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	d.requireExit(t, want)
}

// processes returns the command lines of the demo's processes, which it finds by their TMPDIR.
func (d *demo) processes(t *testing.T) []string {
	t.Helper()
	environments, err := filepath.Glob("/proc/[0-9]*/environ")
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, path := range environments {
		environment, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(environment, []byte("TMPDIR="+d.Folder)) {
			continue
		}
		line, _ := os.ReadFile(filepath.Join(filepath.Dir(path), "cmdline"))
		if len(line) > 0 { // a zombie has none
			found = append(found, strings.ReplaceAll(string(line), "\x00", " "))
		}
	}
	return found
}

// The exporter and exactly one replica agree on the leader. After the leader is killed, another replica takes over.
// Ctrl-C leaves no processes or files.
func TestLongUpShowsOneLeaderAndHandovers(t *testing.T) {
	d := startDemo(t, "--check-interval=300ms", "--kill-leader-every=3s")
	exporter := d.await(t, `status page shows who leads: http://(\S+)/`)[1]
	d.await(t, `Ctrl-C stops everything`)
	replicas := d.Await(t, patience, `plexsphere-\d +process \d+ +http://(\S+)/metrics`, 3)
	metrics := func(address string) string {
		resp, err := http.Get("http://" + address + "/metrics")
		if err != nil {
			return err.Error()
		}
		defer resp.Body.Close()
		page, _ := io.ReadAll(resp.Body)
		return string(page)
	}
	pgtest.Eventually(t, patience, "the exporter shows the lock, and one replica claims it", func() (bool, string) {
		claims := 0
		for _, match := range replicas {
			claims += strings.Count(metrics(match[1]), "\nplexsphere_background_leader 1\n")
		}
		page := metrics(exporter)
		return regexp.MustCompile(`leader_lock_held{.*} 1\n`).MatchString(page) && claims == 1, page
	})
	_, n := d.awaitAfter(t, 0, `plexsphere-\d \(process \d+\) was killed. It led`)
	_, n = d.awaitAfter(t, n, `plexsphere-\d leads`)

	// The demo times a handover only if it has seen nobody lead, so the test holds that state open.
	thief := demotest.StealLock(t, d.await(t, `PostgreSQL +process \d+ +(postgres://\S+)`)[1])
	_, n = d.awaitAfter(t, n, `no replica claims to lead, pg_locks shows psql`)
	thief.Close(t.Context())
	d.awaitAfter(t, n, `plexsphere-\d leads; handed over in `)
	if len(d.processes(t)) < 7 {
		t.Errorf("processes of a running demo: %q; this test does not see them", d.processes(t))
	}
	d.interrupt(t, exitOK)
}

// A closed terminal sends SIGHUP. The demo must stop its servers itself, because only Linux ends them when it dies.
func TestLongUpStopsWhenItsTerminalCloses(t *testing.T) {
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, syscall.SIGHUP) // under nohup, the demo would inherit that the signal is ignored
	d := startDemo(t, "--replicas=1")
	signal.Stop(caught)
	d.await(t, `Ctrl-C stops everything`)

	if err := d.Cmd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	d.requireExit(t, exitOK)
}

// Ctrl-C on a pipeline ends the reader first. Here it is gone from the start, so the demo must outlive every line.
func TestLongUpWithoutAReaderRunsAndCleansUp(t *testing.T) {
	d := &demo{demotest.New(t, "--replicas=1")}
	pipe := rig.ClosedPipe(t)
	d.Cmd.Stdout, d.Cmd.Stderr = pipe, pipe
	d.Start(t)

	pgtest.Eventually(t, patience, "Prometheus runs, which the demo starts last", func() (bool, string) {
		running := strings.Join(d.processes(t), "\n")
		return strings.Contains(running, "--storage.tsdb.path"), running
	})
	d.interrupt(t, exitOK)
}

// With --duration, the demo stops by itself and prints the result of its checks. It ignores the connection settings in
// the user's shell.
func TestLongUpEndsAfterItsDuration(t *testing.T) {
	t.Setenv("PGSERVICE", "production")
	t.Setenv("LEADER_EXPORTER_WEB_CONFIG_FILE", "missing.yml")
	d := startDemo(t, "--replicas=2", "--check-interval=300ms", "--duration=2s", "--kill-leader-every=700ms")
	d.requireExit(t, exitOK)
	d.await(t, `at the end plexsphere-\d leads; leader changes: \d, replicas killed: [1-9]`)
	d.await(t, `[1-9]\d* due rows were processed once and on time; `+
		`[1-9]\d* passes of the leader's loops in [1-9]\d* terms all ran on the leader`)
}

// If a foreign session holds the lock at the end, no replica leads and the exit code is 1.
func TestLongUpFailsWhenNoReplicaLeadsAtTheEnd(t *testing.T) {
	d := startDemo(t, "--check-interval=300ms", "--duration=3s")
	database := d.await(t, `PostgreSQL +process \d+ +(postgres://\S+)`)[1]
	demotest.StealLock(t, database)
	d.requireExit(t, exitBroken)
	d.await(t, `there is not exactly one leader at the end: no replica claims to lead, pg_locks shows psql`)
}

// The demo prints an alert when it fires and when it is resolved. The command that it suggests causes a warning.
func TestPagesArePrintedByTheDemo(t *testing.T) {
	t.Parallel()
	d := startDemo(t, "--check-interval=500ms")
	tutorial := d.await(t, `An empty database for your own replicas: (\S+)`)[1]
	demotest.StealLock(t, tutorial)
	command := d.await(t, `To cause a short gap and see its warning: (.+)\n`)[1]
	if out, err := exec.CommandContext(t.Context(), "sh", "-c", command).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	d.await(t, `warning   BackgroundLeaderGap of demo: .* For at least \d.*s, no replica`)
	thief := demotest.StealLock(t, d.await(t, `PostgreSQL +process \d+ +(postgres://\S+)`)[1])
	d.await(t, `critical  BackgroundLeaderMissing of demo: No leader is seen for deployment demo.`)
	thief.Close(t.Context())
	d.await(t, `resolved  BackgroundLeaderMissing of demo: `)
	d.interrupt(t, exitOK)
}

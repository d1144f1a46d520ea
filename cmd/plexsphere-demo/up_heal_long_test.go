//go:build long

package main

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// awaitAfter waits for output that matches the pattern after the first n bytes. It returns the first match and the
// length of the output up to its end.
func (d *demo) awaitAfter(t *testing.T, n int, pattern string) (match []string, end int) {
	t.Helper()
	expression := regexp.MustCompile(pattern)
	pgtest.Eventually(t, patience, pattern, func() (bool, string) {
		out := d.Out.String()
		found := expression.FindStringSubmatchIndex(out[n:])
		if found == nil {
			return false, out
		}
		match, end = expression.FindStringSubmatch(out[n:]), n+found[1]
		return true, ""
	})
	return match, end
}

// kill kills a process of the demo, whose ID is in the demo's output.
func (d *demo) kill(t *testing.T, pid string) {
	t.Helper()
	id, err := strconv.Atoi(pid)
	if err == nil {
		err = syscall.Kill(id, syscall.SIGKILL)
	}
	if err != nil {
		t.Fatalf("kill %s: %v", pid, err)
	}
}

// Somebody kills one program after the other. The demo says so, restarts each of them, and then a replica leads. The
// loops have missed nothing.
func TestLongUpHealsWhatIsKilled(t *testing.T) {
	t.Parallel()
	d := startDemo(t, "--check-interval=500ms", "--duration=30s")
	shown, n := d.awaitAfter(t, 0, `(?s)everything runs.*Ctrl-C stops everything`)
	old := d.await(t, `kill the leader: kill -9 (\d+)`)[1]
	d.kill(t, old)
	_, n = d.awaitAfter(t, n, fmt.Sprintf(`plexsphere-\d \(process %s\) was killed. It led`, old))
	next, n := d.awaitAfter(t, n, `plexsphere-\d leads(?:; handed over in \S+)?\. To kill it: kill -9 (\d+)\n`)
	if next[1] == old {
		t.Errorf("the killed process %s leads again", old)
	}
	_, n = d.awaitAfter(t, n, `plexsphere-\d is back`)
	for _, program := range []string{"leader-exporter", "Prometheus", "Alertmanager", "PostgreSQL"} {
		pid := regexp.MustCompile(program + ` +process (\d+)`).FindStringSubmatch(shown[0])[1]
		d.kill(t, pid)
		_, n = d.awaitAfter(t, n, fmt.Sprintf(`%s \(process %s\) was killed`, program, pid))
		_, n = d.awaitAfter(t, n, program+` is back \(process \d+\)`)
	}
	_, n = d.awaitAfter(t, n, `plexsphere-\d leads`)
	_, n = d.awaitAfter(t, n, `replicas killed: 1\n`)
	d.awaitAfter(t, n, `due rows were processed once and on time`)
	d.requireExit(t, exitOK)
}

// After kill -9, the demo leaves no process. The next demo deletes its files.
func TestLongKilledDemoLeavesNothing(t *testing.T) {
	t.Parallel()
	d := startDemo(t)
	d.await(t, `Ctrl-C stops everything`)
	if err := d.Cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = d.Cmd.Wait() // its error is the signal
	pgtest.Eventually(t, patience, "all processes have gone", func() (bool, string) {
		left := d.processes(t)
		return len(left) == 0, strings.Join(left, "\n")
	})
	next := exec.CommandContext(t.Context(), d.Cmd.Path, "up", "--duration=1s")
	next.Env = d.Cmd.Env
	if out, err := next.CombinedOutput(); err != nil || !strings.Contains(string(out), "which a killed demo left") {
		t.Errorf("the next demo: %v\n%s", err, out)
	}
	if files, err := os.ReadDir(d.Folder); err != nil || len(files) > 0 {
		t.Errorf("still there: %v, %v", files, err)
	}
}

// Package demotest runs plexsphere-demo in tests.
package demotest

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/demo/stack"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// Demo is a running "plexsphere-demo up". It is not safe for concurrent use.
type Demo struct {
	Cmd    *exec.Cmd
	Out    *syncbuf.Buffer // stdout and stderr
	Folder string          // TMPDIR of the demo; empty before and after
}

// StealLock acquires the leader lock like a user with psql would, and holds it until the connection is closed.
func StealLock(tb testing.TB, dsn string) *pgx.Conn {
	tb.Helper()
	conn, err := stack.StealLock(tb.Context(), dsn, "psql")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = conn.Close(context.Background()) })
	return conn
}

// Start runs "plexsphere-demo up" with the flags until the test ends.
func Start(tb testing.TB, flags ...string) *Demo {
	tb.Helper()
	d := New(tb, flags...)
	d.Start(tb)
	return d
}

// New is like [Start], but leaves the start to [Demo.Start], so that a test can change the command first.
func New(tb testing.TB, flags ...string) *Demo {
	tb.Helper()
	bin := rig.Commands(tb)
	folder, err := os.MkdirTemp("", "demo") //nolint:usetesting // user postgres cannot enter TempDir
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = os.RemoveAll(folder) })
	if err := os.Chmod(folder, 0o755); err != nil { // so that user postgres can enter it
		tb.Fatal(err)
	}
	d := &Demo{
		Cmd: exec.Command(filepath.Join(bin, "plexsphere-demo"), append([]string{"up"}, flags...)...), Out: &syncbuf.Buffer{},
		Folder: folder,
	}
	d.Cmd.Env = append(os.Environ(), "TMPDIR="+folder)
	d.Cmd.Stdout, d.Cmd.Stderr = d.Out, d.Out
	return d
}

// Start runs the demo until the test ends.
func (d *Demo) Start(tb testing.TB) {
	tb.Helper()
	if err := d.Cmd.Start(); err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { // SIGINT, so that the demo stops its processes
		timer := time.AfterFunc(time.Minute, func() { _ = d.Cmd.Process.Kill() })
		defer timer.Stop()
		_ = d.Cmd.Process.Signal(syscall.SIGINT)
		_ = d.Cmd.Wait() // the test may have done so
	})
}

// Await waits until the demo has printed this number of matches of the pattern, and returns them.
func (d *Demo) Await(tb testing.TB, within time.Duration, pattern string, times int) (found [][]string) {
	tb.Helper()
	expression := regexp.MustCompile(pattern)
	pgtest.Eventually(tb, within, pattern, func() (bool, string) {
		found = expression.FindAllStringSubmatch(d.Out.String(), -1)
		return len(found) >= times, d.Out.String()
	})
	return found
}

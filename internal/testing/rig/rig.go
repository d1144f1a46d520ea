// Package rig runs the exporter, Prometheus and promtool in tests. Its functions fail the test if a program is missing,
// and are safe for concurrent use.
package rig

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/build"
	"github.com/plexsphere/leader-exporter/internal/testing/child"
	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// patience limits the start and the stop of a program.
const patience = 3 * time.Minute

// Commands returns a new folder with leader-exporter and plexsphere-demo, which have no race detector.
func Commands(tb testing.TB) string {
	tb.Helper()
	folder := tb.TempDir()
	if err := build.Commands(tb.Context(), folder); err != nil {
		tb.Fatal(err)
	}
	return folder
}

// Process is a running program.
type Process struct {
	Address string          // on which it listens; Start leaves it empty
	Log     *syncbuf.Buffer // stdout and stderr; printed if the test fails
	Stop    func()          // sends SIGTERM, and fails the test unless the program exits with 0

	// IsForeign marks the server of another project. It may stop slowly or badly without failing the test.
	IsForeign bool

	ended       <-chan struct{}
	stopTimeout time.Duration
}

// Start runs the command until Stop is called or the test ends.
func Start(tb testing.TB, cmd *exec.Cmd) *Process {
	tb.Helper()
	log := new(syncbuf.Buffer)
	cmd.Stdout, cmd.Stderr = log, log
	return start(tb, cmd, log, syscall.SIGTERM)
}

func start(tb testing.TB, cmd *exec.Cmd, log *syncbuf.Buffer, stop os.Signal) *Process {
	tb.Helper()
	p := &Process{Log: log, stopTimeout: patience}
	process, err := child.Start(cmd, syscall.SIGKILL)
	if err != nil {
		tb.Fatalf("%v; to install what tests need: make setup", err)
	}
	p.ended = process.Done()
	p.Stop = sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.Background(), p.stopTimeout)
		defer cancel()
		if err := process.Stop(ctx, stop); !p.IsForeign && (err != nil || process.Err() != nil) {
			tb.Errorf("%v: %v, %v", cmd, err, process.Err())
		}
	})
	tb.Cleanup(func() {
		if p.Stop(); tb.Failed() {
			tb.Logf("%v:\n%s", cmd, p.Log)
		}
	})
	return p
}

// Serve starts the exporter, or another program with the flag --web.listen-address, and waits until it listens on a
// free port.
func Serve(tb testing.TB, cmd *exec.Cmd) *Process {
	tb.Helper()
	cmd.Args = append(cmd.Args, "--web.listen-address=127.0.0.1:0")
	p := Start(tb, cmd)
	p.Address = p.await(tb, `address=(127\.0\.0\.1:[1-9]\d*)\s`)[1]
	return p
}

// Prometheus starts Prometheus with a configuration file and a folder for its data, and waits until it is ready.
func Prometheus(tb testing.TB, config, data string) *Process {
	tb.Helper()
	return ServeReady(tb, exec.Command("prometheus", "--config.file="+config, "--storage.tsdb.path="+data))
}

// Alertmanager starts Alertmanager with the content of a configuration file. Without flags, it joins no cluster.
func Alertmanager(tb testing.TB, config string, flags ...string) *Process {
	tb.Helper()
	program, folder := "alertmanager", tb.TempDir()
	if _, err := exec.LookPath(program); err != nil {
		program = "prometheus-alertmanager" // its name in Debian
	}
	file := filepath.Join(folder, "alertmanager.yml")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		tb.Fatal(err)
	}
	if len(flags) == 0 {
		flags = []string{"--cluster.listen-address="}
	}
	return ServeReady(tb,
		exec.Command(program, append([]string{"--config.file=" + file, "--storage.path=" + folder}, flags...)...))
}

// ServeReady starts Prometheus or Alertmanager on a free port, and waits until its readiness endpoint succeeds.
func ServeReady(tb testing.TB, cmd *exec.Cmd) *Process {
	tb.Helper()
	address, err := freeport.Address()
	if err != nil {
		tb.Fatal(err)
	}
	request, err := http.NewRequestWithContext(tb.Context(), http.MethodGet, "http://"+address+"/-/ready", http.NoBody)
	if err != nil {
		tb.Fatal(err)
	}
	request.Close = true
	cmd.Args = append(cmd.Args, "--web.listen-address="+address)
	p := Start(tb, cmd)
	p.Address = address
	p.IsForeign = true
	client := &http.Client{Timeout: patience}
	pgtest.Eventually(tb, patience, "the program is ready", func() (bool, string) {
		p.requireRunning(tb)
		response, err := client.Do(request)
		if err != nil {
			return false, err.Error()
		}
		defer response.Body.Close()
		return response.StatusCode == http.StatusOK, response.Status
	})
	return p
}

// await waits until the log matches the pattern, and returns the match with its groups.
func (p *Process) await(tb testing.TB, pattern string) (match []string) {
	tb.Helper()
	expression := regexp.MustCompile(pattern)
	pgtest.Eventually(tb, patience, "the log has "+pattern, func() (bool, string) {
		p.requireRunning(tb)
		match = expression.FindStringSubmatch(p.Log.String())
		return match != nil, ""
	})
	return match
}

// requireRunning fails the test if the program has ended.
func (p *Process) requireRunning(tb testing.TB) {
	tb.Helper()
	select {
	case <-p.ended:
		tb.Fatal("the program has ended")
	default:
	}
}

// slots limits the number of tools that run at the same time.
var slots = make(chan struct{}, 2) //nolint:gochecknoglobals // shared by all tests of a package

// Promtool runs promtool and returns its output.
func Promtool(tb testing.TB, args ...string) (string, error) {
	tb.Helper()
	return Tool(tb, "promtool", args...)
}

// Tool runs a program such as amtool and returns its output.
func Tool(tb testing.TB, name string, args ...string) (string, error) {
	tb.Helper()
	if _, err := exec.LookPath(name); err != nil {
		tb.Fatalf("%v; to install it: make setup", err)
	}
	slots <- struct{}{}
	defer func() { <-slots }()
	cmd := exec.CommandContext(tb.Context(), name, args...)
	cmd.Env = append(cmd.Environ(), "GOGC=400") // saves promtool a third of its time
	out, err := cmd.CombinedOutput()
	return string(out), err
}

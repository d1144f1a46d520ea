package connstring_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
)

// source returns a source whose password comes from a shell script.
func source(script string) connstring.Source {
	command := connstring.Command{Origin: "password_command", Args: []string{"sh", "-c", script}}
	return connstring.Source{DSN: "host=h", PasswordCommand: command}
}

func TestPasswordOfCommandIsUsedForFiveMinutes(t *testing.T) {
	runs := filepath.Join(t.TempDir(), "runs")
	synctest.Test(t, func(t *testing.T) {
		connect := source("echo run >>" + runs + "; wc -l <" + runs).Connector(t.Context())
		for i, want := range []string{"1", "1", "2"} { // after 0, 3 and 6 minutes
			if conn, err := connect(); err != nil || strings.TrimSpace(conn.Password) != want {
				t.Fatalf("connection %d: %v, want the output of run %s", i, err, want)
			}
			time.Sleep(3 * time.Minute)
		}
	})
}

// The output can be a password even if the command fails.
func TestErrorOfCommandShowsStderrOnly(t *testing.T) {
	runs := filepath.Join(t.TempDir(), "runs")
	want := fmt.Sprintf("password_command: %v: no such profile", exec.Command("sh", "-c", "exit 3").Run())
	synctest.Test(t, func(t *testing.T) {
		connect := source("echo run >>" + runs + "; echo S3CRET; echo 'no such\nprofile' >&2; exit 3").Connector(t.Context())
		for _, pause := range []time.Duration{time.Second, 10 * time.Second, time.Second} {
			_, err := connect()
			if err == nil || err.Error() != want {
				t.Errorf("error %v, want %s", err, want)
			}
			time.Sleep(pause)
		}
	})
	if got, err := os.ReadFile(runs); err != nil || string(got) != "run\nrun\n" {
		t.Errorf("%q, %v; want two runs, because a failed command runs again after 10 seconds", got, err)
	}
}

func TestCommandWithoutOutputFails(t *testing.T) {
	if _, err := source("true").Connector(t.Context())(); err == nil || !strings.Contains(err.Error(), "no password") {
		t.Errorf("error %v", err)
	}
}

func TestEndlessOutputOfCommandIsAnError(t *testing.T) {
	for _, script := range []string{"yes", "yes >&2"} {
		_, err := source(script).Connector(t.Context())()
		if err == nil || !strings.Contains(err.Error(), "printed too much") {
			t.Errorf("%s: error %.200v", script, err)
		}
	}
}

// Some clouds' commands leave a process in the background, for example to send statistics.
func TestCommandCanLeaveAProcess(t *testing.T) {
	conn, err := source("sleep 10 & echo secret").Connector(t.Context())()
	if err != nil || conn.Password != "secret" {
		t.Errorf("error %v, want the password", err)
	}
}

// That includes the processes that the command has started.
func TestCommandIsKilledWhenTheExporterStops(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Fatal(err) // or the test would wait for the command forever
	}
	ctx, cancel := context.WithCancel(t.Context())
	pipe := filepath.Join(t.TempDir(), "pid")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	failed := make(chan error)
	go func() {
		_, err := source("sleep 3600 & echo $! >" + pipe + "; wait").Connector(ctx)()
		failed <- err
	}()
	content, err := os.ReadFile(pipe) // waits for the command
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(content)))
	if err != nil {
		t.Fatal(err)
	}
	cancel()
	if err := <-failed; !errors.Is(err, context.Canceled) {
		t.Errorf("error %v", err)
	}
	for begin := time.Now(); pgserver.IsRunning(pid); time.Sleep(time.Millisecond) {
		if time.Since(begin) > 10*time.Second {
			t.Fatalf("process %d is still running", pid)
		}
	}
}

func TestCommandInAVariableSaysThatItNeedsAShell(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	t.Setenv("LEADER_EXPORTER_DSN", "host=h")
	t.Setenv("LEADER_EXPORTER_PASSWORD_COMMAND", "/bin/echo secret")
	if _, err := connstring.FromEnvironment(); err == nil || !strings.Contains(err.Error(), "PASSWORD_COMMAND needs sh") {
		t.Error(err)
	}
}

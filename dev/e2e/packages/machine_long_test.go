//go:build long

package package_test

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
)

// debian is the root folder of a small Debian with systemd and PostgreSQL. The tests share it, and do not change it.
const debian = "/var/cache/leader-exporter/debian-bookworm-2"

// installDebian creates the folder. The first time takes minutes.
func installDebian(t *testing.T) {
	t.Helper()
	if _, err := os.Stat(debian); err == nil {
		return
	}
	unfinished := debian + ".new"
	err := os.RemoveAll(unfinished) // from an interrupted run
	if err := cmp.Or(err, os.MkdirAll(filepath.Dir(debian), 0o755)); err != nil {
		t.Fatal(err)
	}
	host(t, "mmdebstrap", "--variant=minbase", "--include=systemd-sysv,dbus,postgresql,rpm,sudo", "bookworm", unfinished)
	if err := os.Rename(unfinished, debian); err != nil {
		t.Fatal(err)
	}
}

// host runs a program on this machine and returns its output.
func host(t *testing.T, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir = "../../.." // the root of the repository
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

// machine is a running Debian in a container. It has no network, and loses all changes when it stops.
type machine struct {
	pid string // of its first process
}

// boot starts a machine, which sees the folder as /packages.
func boot(t *testing.T, packages string) machine {
	t.Helper()
	installDebian(t)
	log, err := os.Create(filepath.Join(t.TempDir(), "boot.log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd := exec.Command("systemd-nspawn", "--directory="+debian, "--volatile=overlay", "--boot", "--console=pipe",
		"--register=no", "--keep-unit", "--private-network", "--bind-ro="+packages+":/packages")
	cmd.Stdout, cmd.Stderr = log, log
	container, err := child.Start(cmd, syscall.SIGKILL)
	if err != nil {
		t.Fatal(err)
	}
	var m machine
	t.Cleanup(func() {
		if m.pid != "" {
			_, _ = m.try("systemctl poweroff --force --force")
		}
		if err := container.Stop(context.Background(), syscall.SIGKILL); err != nil { // does nothing after the power-off
			t.Log(err)
		}
	})
	wait(t, "the machine is running", func() (string, bool) {
		select {
		case <-container.Done():
			text, _ := os.ReadFile(log.Name())
			t.Fatalf("systemd-nspawn stopped: %v\n%s", container.Err(), text)
		default:
		}
		children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", container.PID()))
		if err != nil || len(strings.Fields(string(children))) != 1 {
			return string(children), false
		}
		m.pid = strings.TrimSpace(string(children))
		state, err := m.try("systemctl is-system-running --wait")
		return state, err == nil
	})
	return m
}

// try runs a shell script as root on the machine, and returns its output.
func (m machine) try(script string) (string, error) {
	cmd := exec.Command("nsenter", "--target="+m.pid, "--all", "env", "-i", "LC_ALL=C.UTF-8",
		"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive", "sh", "-euc", "cd /; "+script)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// run runs a shell script that must succeed.
func (m machine) run(t *testing.T, script string) string {
	t.Helper()
	out, err := m.try(script)
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return out
}

// get requests a page of the exporter.
func (m machine) get(path string) string {
	cmd := exec.Command("nsenter", "--target="+m.pid, "--net", "curl", "--silent", "--show-error",
		"http://localhost:18861"+path)
	out, _ := cmd.CombinedOutput() // the caller looks at the text
	return string(out)
}

// wait calls look until it returns true. If that takes too long, the test fails with the last text.
func wait(t *testing.T, fact string, look func() (string, bool)) {
	t.Helper()
	deadline := time.Now().Add(time.Minute)
	for {
		text, ok := look()
		if ok {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("waited for a minute, but not true: %s\n%s", fact, text)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

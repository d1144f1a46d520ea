//go:build long

package clusters_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// program is a command line that can be stopped and started again.
type program struct {
	*rig.Process
	folder, command string
	cmd             *exec.Cmd
}

func startProgram(t *testing.T, folder, command string) *program {
	t.Helper()
	p := &program{folder: folder, command: command}
	p.start(t)

	return p
}

func (p *program) start(t *testing.T) {
	t.Helper()
	p.cmd = shell(p.folder, "exec "+p.command)
	p.Process = rig.Start(t, p.cmd)
	t.Cleanup(p.kill) // after SIGTERM, Prometheus would try to send its last samples for a minute
}

func (p *program) kill() {
	p.IsForeign = true       // so that its exit code does not count
	_ = p.cmd.Process.Kill() // it may have ended already
	p.Stop()
}

func shell(folder, script string) *exec.Cmd {
	cmd := exec.Command("sh", "-e", "-c", script)
	cmd.Dir = folder

	return cmd
}

// eventually looks only twice a second, to leave the processors to other tests.
func eventually(t *testing.T, fact string, look func() (bool, string)) {
	t.Helper()
	ticker := time.NewTicker(500 * time.Millisecond)
	defer ticker.Stop()

	pgtest.Eventually(t, 3*time.Minute, fact, func() (bool, string) {
		<-ticker.C
		return look()
	})
}

// replace fails the test if there is nothing to replace.
func replace(t *testing.T, text, pattern, replacement string) string {
	t.Helper()
	expression := regexp.MustCompile(pattern)
	if !expression.MatchString(text) {
		t.Fatalf("no %s in\n%s", pattern, text)
	}

	return expression.ReplaceAllString(text, replacement)
}

func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := freeport.Address()
	must(t, err)

	return address
}

func write(t *testing.T, folder, name, content string) {
	t.Helper()
	must(t, os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

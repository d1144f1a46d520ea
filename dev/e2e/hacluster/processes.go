package hacluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
)

const stopTimeout = 10 * time.Second

// processes runs programs as the user that PostgreSQL needs. Their files and logs are in one folder.
type processes struct {
	folder  string
	as      *syscall.Credential
	running map[string]*child.Child // by name
	logged  map[string]int          // length of each log at the last call of Logs
}

func newProcesses() (p *processes, err error) {
	p = &processes{running: make(map[string]*child.Child), logged: make(map[string]int)}
	if p.as, err = pgserver.Owner(); err != nil {
		return p, err
	}
	if p.folder, err = os.MkdirTemp("", "hacluster-"); err != nil || p.as == nil {
		return p, err
	}
	return p, os.Chown(p.folder, int(p.as.Uid), int(p.as.Gid))
}

// Launch starts another program next to the cluster. Close stops it.
func (p *processes) Launch(name, program string, args ...string) error {
	return p.launch(name, syscall.SIGKILL, program, args...)
}

// launch starts a program. Its output goes to name.log. It receives onDeath if this process dies.
func (p *processes) launch(name string, onDeath syscall.Signal, program string, args ...string) error {
	path, err := find(program)
	if err != nil {
		return err
	}
	log, err := os.OpenFile(p.Path(name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // the process has its own file descriptor
	cmd := exec.Command(path, args...)
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: p.as}
	cmd.Stdout, cmd.Stderr = log, log
	process, err := child.Start(cmd, onDeath)
	if err == nil {
		p.running[name] = process
	}
	return err
}

// find searches PATH and then the folder that is only on root's PATH.
func find(program string) (string, error) {
	for _, name := range []string{program, "/usr/sbin/" + program} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("no %s on PATH or in /usr/sbin; to install it on Debian: make setup", program)
}

// kill ends a program, if it runs. After SIGTERM, a server may wait for its clients, as PgBouncer does.
func (p *processes) kill(name string) error {
	process := p.running[name]
	if process == nil {
		return nil
	}
	delete(p.running, name)
	return process.Stop(context.Background(), syscall.SIGKILL)
}

// killAll kills all programs and deletes all files.
func (p *processes) killAll() error {
	var problems []error
	for name := range p.running {
		problems = append(problems, p.kill(name))
	}
	return errors.Join(append(problems, os.RemoveAll(p.folder))...)
}

// Path returns the path of a file in the folder of the cluster.
func (p *processes) Path(name string) string { return filepath.Join(p.folder, name) }

// Write writes a file that all programs can read.
func (p *processes) Write(name, content string) error {
	return os.WriteFile(p.Path(name), []byte(content), 0o644)
}

// Logs returns what the programs have logged since the last call, without the middle if that is long.
func (p *processes) Logs() string {
	const most = 8192
	var all strings.Builder
	logs, _ := filepath.Glob(p.Path("*.log"))
	for _, path := range logs {
		log, _ := os.ReadFile(path)
		recent := log[p.logged[path]:]
		p.logged[path] = len(log)
		if cut := len(recent) - most; cut > 0 {
			recent = slices.Concat(recent[:most/2], []byte("\n...\n"), recent[most/2+cut:])
		}
		fmt.Fprintf(&all, "--- %s\n%s\n", filepath.Base(path), recent)
	}
	return all.String()
}

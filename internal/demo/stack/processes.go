package stack

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
)

// stopTimeout is how long a process may take to stop before it is killed.
const stopTimeout = 10 * time.Second

// processes starts and stops programs. Their files and logs are in one folder. It is not safe for concurrent use.
type processes struct {
	folder  string
	Running map[string]*child.Child // by name
}

func newProcesses(folder string) *processes { return &processes{folder, make(map[string]*child.Child)} }

// launch starts a program. Its output goes to name.log.
func (p *processes) launch(name, program string, env []string, args ...string) error {
	log, err := os.OpenFile(p.Path(name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }() // the process has its own file descriptor
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout, cmd.Stderr = log, log
	process, err := child.Start(cmd, syscall.SIGKILL)
	if err == nil {
		p.Running[name] = process
	}
	return err
}

// write writes a file into the folder.
func (p *processes) write(name string, content []byte) error {
	return os.WriteFile(p.Path(name), content, 0o600)
}

func (p *processes) Path(name string) string { return filepath.Join(p.folder, name) }

// Fault returns an error if a process has exited unexpectedly.
func (p *processes) Fault() error {
	for name, process := range p.Running {
		select {
		case <-process.Done():
			return fmt.Errorf("%s exited unexpectedly: %w\n%s", name, process.Err(), p.LogTail(name))
		default:
		}
	}
	return nil
}

// LogTail returns the end of a process's log.
func (p *processes) LogTail(name string) string {
	const tail = 2048
	log, err := os.ReadFile(p.Path(name + ".log"))
	if err != nil {
		return err.Error()
	}
	return string(log[max(0, len(log)-tail):])
}

// Stop sends SIGTERM to the named processes at the same time and waits until they have exited. Without names, it stops
// all.
func (p *processes) Stop(names ...string) error {
	if len(names) == 0 {
		names = slices.Collect(maps.Keys(p.Running))
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	var problems []error
	for _, name := range names {
		// A frozen process needs SIGCONT before it can stop.
		problems = append(problems, p.Running[name].Signal(syscall.SIGTERM), p.Running[name].Signal(syscall.SIGCONT))
	}
	for _, name := range names {
		problems = append(problems, p.Running[name].Stop(ctx, syscall.SIGTERM))
		delete(p.Running, name)
	}
	return errors.Join(problems...)
}

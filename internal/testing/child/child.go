// Package child starts processes that end when their parent process ends.
package child

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
)

// Child is a running process. It has its own process group, so Ctrl-C on the terminal does not reach it. Its methods
// are safe for concurrent use.
type Child struct {
	cmd  *exec.Cmd
	done chan struct{}
	err  error // what Wait returned; written before done is closed
}

// Start starts cmd. On Linux, the kernel sends deathSignal to the process when this process dies.
func Start(cmd *exec.Cmd, deathSignal syscall.Signal) (*Child, error) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setpgid = true
	dieWithParent(cmd.SysProcAttr, deathSignal)
	c := &Child{cmd: cmd, done: make(chan struct{})}
	started := make(chan error)
	go func() {
		// The kernel sends the signal when the thread that started the process ends, so this goroutine keeps its thread until
		// the process has ended (prctl(2), PR_SET_PDEATHSIG).
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			c.err = cmd.Wait()
			close(c.done)
		}
	}()
	if err := <-started; err != nil {
		return nil, fmt.Errorf("child: start %s: %w", cmd.Path, err)
	}
	return c, nil
}

// PID returns the process ID, which is also the ID of its process group.
func (c *Child) PID() int { return c.cmd.Process.Pid }

// Done is closed when the process has ended.
func (c *Child) Done() <-chan struct{} { return c.done }

// Err waits for the end of the process and returns its error, or nil for exit status 0.
func (c *Child) Err() error {
	<-c.done
	return c.err
}

// Signal sends a signal to the process. It does nothing if the process has ended.
func (c *Child) Signal(sig os.Signal) error {
	if err := c.cmd.Process.Signal(sig); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("child: signal %d: %w", c.PID(), err)
	}
	return nil
}

// Stop sends sig and waits until the process has ended. If ctx ends first, Stop kills the whole process group and
// returns an error.
func (c *Child) Stop(ctx context.Context, sig os.Signal) error {
	if err := c.Signal(sig); err != nil {
		return err
	}
	select {
	case <-c.done:
		return nil
	case <-ctx.Done():
	}
	// Wait has not returned yet, so the ID still belongs to this process.
	_ = syscall.Kill(-c.PID(), syscall.SIGKILL)
	<-c.done
	return fmt.Errorf("child: stop %s: killed because it ignored %v: %w", c.cmd.Path, sig, context.Cause(ctx))
}

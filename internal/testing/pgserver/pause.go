package pgserver

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// Pause stops all processes of the server with SIGSTOP. Its sockets stay open and the kernel accepts connections, but
// the server does not respond. It works only on Linux, because it needs /proc.
func (s *Server) Pause() error { return s.signalAll(syscall.SIGSTOP) }

// Resume continues the processes after Pause.
func (s *Server) Resume() error { return s.signalAll(syscall.SIGCONT) }

// resumeAll resumes a paused server, so that it can receive the signal to stop.
func (s *Server) resumeAll() {
	if s.process == nil {
		return
	}
	select {
	case <-s.process.Done():
	default:
		_ = s.Resume()
	}
}

func (s *Server) signalAll(sig syscall.Signal) error { return SignalAll(s.process.PID(), sig) }

// SignalAll sends the signal to the postmaster with that process ID and then to its children. Each child has its own
// process group.
func SignalAll(postmaster int, sig syscall.Signal) error {
	if err := syscall.Kill(postmaster, sig); err != nil && !errors.Is(err, syscall.ESRCH) {
		return fmt.Errorf("pgserver: signal process %d: %w", postmaster, err)
	}
	stats, err := filepath.Glob("/proc/[0-9]*/stat")
	if err != nil {
		return fmt.Errorf("pgserver: %w", err)
	}
	for _, path := range stats {
		pid, parent, ok := readStat(path)
		if ok && parent == postmaster {
			_ = syscall.Kill(pid, sig) // the process may have just ended
		}
	}
	return nil
}

// IsRunning reports whether a process exists and has not ended. In a container without an init process, an orphan stays
// a zombie, which still accepts signals.
func IsRunning(pid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // without it, the signal decides
	return !strings.Contains(string(status), "\nState:\tZ") && syscall.Kill(pid, 0) == nil
}

// readStat returns the IDs of a process and its parent from a line such as "42 (postgres: a b) S 7 ...".
func readStat(path string) (pid, parent int, ok bool) {
	stat, err := os.ReadFile(path)
	if err != nil {
		return 0, 0, false
	}
	head, tail, found := strings.Cut(string(stat), " (")
	fields := strings.Fields(tail[strings.LastIndex(tail, ")")+1:])
	if !found || len(fields) < 2 {
		return 0, 0, false
	}
	pid, errPID := strconv.Atoi(head)
	parent, errParent := strconv.Atoi(fields[1])
	return pid, parent, errPID == nil && errParent == nil
}

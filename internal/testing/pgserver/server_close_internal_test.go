package pgserver

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/child"
)

// slowServer returns one whose process ignores the signal to stop. PostgreSQL cannot be made to do that.
func slowServer(t *testing.T) *Server {
	t.Helper()
	cmd := exec.Command("sh", "-c", "trap '' QUIT; echo ready; exec sleep 600")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}

	process, err := child.Start(cmd, syscall.SIGKILL)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}

	return &Server{folder: t.TempDir(), process: process, patience: time.Millisecond}
}

func TestCloseEndsAServerThatDoesNotStop(t *testing.T) {
	server := slowServer(t)
	if err := server.Close(); err != nil {
		t.Error(err)
	}

	if IsRunning(server.process.PID()) {
		t.Error("the server still runs")
	}
	if _, err := os.Stat(server.folder); !os.IsNotExist(err) {
		t.Errorf("folder after Close: %v", err)
	}
}

// Unlike after Close, the caller still needs the data.
func TestStopReportsThatItHasKilledTheServer(t *testing.T) {
	if err := slowServer(t).Stop(Immediate); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Stop = %v, want a killed server", err)
	}
}

package rig

import (
	"os"
	"os/exec"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// ClosedPipe returns a pipe whose reader has gone, to be used as the output of a command.
func ClosedPipe(tb testing.TB) *os.File {
	tb.Helper()
	reader, writer, err := os.Pipe()
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = writer.Close() })
	if err := reader.Close(); err != nil {
		tb.Fatal(err)
	}
	return writer
}

// StartWithoutReader is like [Start], but the command writes to a [ClosedPipe], and Stop sends SIGINT as Ctrl-C does.
func StartWithoutReader(tb testing.TB, cmd *exec.Cmd) *Process {
	tb.Helper()
	pipe := ClosedPipe(tb)
	cmd.Stdout, cmd.Stderr = pipe, pipe
	return start(tb, cmd, new(syncbuf.Buffer), os.Interrupt)
}

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// serveWithoutReader runs the exporter in a process whose log nobody reads.
func serveWithoutReader(t *testing.T, flags ...string) (e *exporter, interrupt func()) {
	t.Helper()
	address := freeAddress(t)
	flags = append(flags, "--web.listen-address="+address, "--poll.interval=200ms", "--poll.max-duty-cycle=1")
	process := rig.StartWithoutReader(t, exec.Command("leader-exporter", flags...))
	return &exporter{url: "http://" + address}, process.Stop
}

// The exporter logs its start, the new leader and its stop. Only the stop saves how long the term has lasted.
func TestExporterWithoutAReaderServesAndSavesItsHistory(t *testing.T) {
	db, path := pgtest.Database(t), filepath.Join(t.TempDir(), "history")
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	e, interrupt := serveWithoutReader(t, "--history.path="+path)
	e.awaitMetrics(t, []string{`leader_lock_held{.*} 0`})
	hold(t, db.DSN)

	var served struct {
		Terms []struct {
			Start    time.Time `json:"start"`
			LastSeen time.Time `json:"last_seen"`
		} `json:"terms"`
	}
	pgtest.Eventually(t, patience, "two polls have seen the leader", func() (bool, string) {
		body, err := get(t.Context(), e.url+"/api/v1/terms")
		if err == nil {
			err = json.Unmarshal([]byte(body), &served)
		}
		return len(served.Terms) == 1 && served.Terms[0].LastSeen.After(served.Terms[0].Start), fmt.Sprint(body, err)
	})
	interrupt()

	store, err := history.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	saved, err := store.Terms(history.Query{Limit: 2})
	if want := served.Terms[0].LastSeen; err != nil || len(saved.Terms) != 1 || saved.Terms[0].LastSeen.Before(want) {
		t.Errorf("the file has %+v, %v; want one term that lasts until %v", saved.Terms, err, want)
	}
}

// A shell cannot undo that a signal is ignored, so the pipelines of a script would then behave differently.
func TestPasswordCommandKeepsTheDefaultOfSIGPIPE(t *testing.T) {
	const script = `sh -c 'kill -PIPE $$' || echo secret`
	e, _ := serveWithoutReader(t, "--config.file="+string(newTestFile(t, fmt.Sprintf(
		`targets: [{name: a, dsn: %q, password_command: [sh, -c, %q]}]`, pgtest.Database(t).DSN, script))))
	e.awaitMetrics(t, []string{`leader_lock_up{.*} 1`})
}

// That includes watch, which has no other purpose than its output.
func TestOtherCommandsEndQuietlyInAClosedPipe(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	for _, command := range []string{"rules", "check", "watch", "--config.check"} {
		t.Run(command, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), patience)
			defer cancel()
			var complaints strings.Builder
			cmd := exec.CommandContext(ctx, "leader-exporter", command)
			cmd.Stdout = rig.ClosedPipe(t)
			cmd.Stderr = &complaints

			err := cmd.Run()
			if ctx.Err() != nil || cmd.ProcessState == nil || cmd.ProcessState.Exited() || complaints.Len() > 0 {
				t.Errorf("want an end by SIGPIPE, but got %v and %q", err, &complaints)
			}
		})
	}
}

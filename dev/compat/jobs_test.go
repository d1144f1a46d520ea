//go:build long

package compat_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// storedJobs returns a database with the tables of the release, or nil if it has recorded none for the command jobs.
func storedJobs(t *testing.T, release string) *pgtest.DB {
	t.Helper()
	if _, err := os.Stat(release + "/jobs.jsonl"); err != nil {
		return nil
	}
	db := pgtest.Database(t)
	must(t, db.Server.Exec(t.Context(), db.Name, read(t, release, "schedule.sql")))
	return db
}

// checkJobs requires that the command jobs prints each field as the release did. Only time can make a job overdue.
func checkJobs(t *testing.T, release string) {
	db := storedJobs(t, release)
	if db == nil {
		t.Skip("the release has no tables of its own for the command jobs")
	}
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	parse := func(text string) map[[2]any]map[string]any {
		all := map[[2]any]map[string]any{}
		for _, line := range lines(text) {
			var job map[string]any
			must(t, json.Unmarshal([]byte(line), &job))
			all[[2]any{job["key"], job["name"]}] = job
		}
		return all
	}
	want, got := parse(read(t, release, "jobs.jsonl")), parse(run(t, ".", "leader-exporter", "jobs", "--output=json"))
	for id, job := range got {
		for field := range job {
			if want[id][field] == nil {
				delete(job, field)
			}
		}
		if job["state"] == "overdue" && want[id]["state"] != "paused" {
			job["state"] = want[id]["state"]
		}
	}
	if diff := cmp.Diff(want, got); diff != "" || len(want) == 0 {
		t.Errorf("%d jobs (-released +today):\n%s", len(want), diff)
	}
}

func isJobCommand(command string) bool { return strings.HasPrefix(command, "leader-exporter jobs") }

// checkJobCommands runs the command lines of jobs on the tables of one release. They change the rows, so those of all
// releases run in their order.
func checkJobCommands(t *testing.T, tables string, releases []string) {
	db := storedJobs(t, tables)
	if db == nil {
		t.Skip("the release has no tables of its own for the command jobs")
	}
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	folder := copyOfInput(t)

	for _, release := range releases {
		t.Run(filepath.Base(release), func(t *testing.T) {
			for _, command := range listed(t, "commands.txt", release) {
				if isJobCommand(command) {
					run(t, folder, strings.Fields(strings.Replace(command, "--datname=plexsphere", "--datname="+db.Name, 1))...)
				}
			}
		})
	}
}

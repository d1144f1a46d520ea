//go:build long

package compat_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// storedJobs returns a database with the tables in the folder.
func storedJobs(t *testing.T, folder string) *pgtest.DB {
	t.Helper()
	db := pgtest.Database(t)
	must(t, db.Server.Exec(t.Context(), db.Name, read(t, folder, "schedule.sql")))
	return db
}

// checkJobs requires that the command jobs prints each field as the sample has it. Only time can make a job overdue.
func checkJobs(t *testing.T, folder string) {
	db := storedJobs(t, folder)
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
	want, got := parse(read(t, folder, "jobs.jsonl")), parse(run(t, ".", "leader-exporter", "jobs", "--output=json"))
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

// checkJobCommands runs the command lines of jobs. They change the rows, so they run in their order.
func checkJobCommands(t *testing.T) {
	db, folder := storedJobs(t, tables), copyOfInput(t)
	t.Setenv("LEADER_EXPORTER_DSN", db.DSN)
	for _, command := range listed(t, "commands.txt") {
		if isJobCommand(command) {
			run(t, folder, strings.Fields(strings.Replace(command, "--datname=plexsphere", "--datname="+db.Name, 1))...)
		}
	}
}

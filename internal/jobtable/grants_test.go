package jobtable_test

import (
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/schedule"
)

func TestRepairAsksForTheSecondTableOnlyWhileItIsMissing(t *testing.T) {
	db := pgtest.Database(t)
	conn := asNewRole(t, db)
	repairAfter := func(create string) string {
		t.Helper()
		execute(t, db, "SET search_path = jobs;"+create+"; GRANT ALL ON ALL TABLES IN SCHEMA jobs TO PUBLIC")
		repair, err := jobtable.RepairForJobs(t.Context(), conn, "jobs", "")
		if err != nil {
			t.Fatal(err)
		}
		return repair
	}
	execute(t, db, "CREATE SCHEMA jobs; GRANT USAGE ON SCHEMA jobs TO PUBLIC")

	if repair := repairAfter(schedule.TableSQL); !strings.HasPrefix(repair, "run schedule.AttemptsSQL") {
		t.Errorf("with one table: %q", repair)
	}
	if repair := repairAfter(schedule.AttemptsSQL); repair != "" {
		t.Errorf("with both tables: %q", repair)
	}
}

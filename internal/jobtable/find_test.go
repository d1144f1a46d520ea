package jobtable_test

import (
	"errors"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/schedule"
)

func TestFindKeepsSchemasApartAndNamesTheGrant(t *testing.T) {
	db := pgtest.Database(t)
	conn := asNewRole(t, db)
	if _, err := jobtable.Find(t.Context(), conn, ""); !errors.Is(err, jobtable.ErrNoTable) {
		t.Errorf("without a table: %v", err)
	}
	execute(t, db, schedule.TableSQL+`; CREATE SCHEMA "My jobs"; SET search_path = "My jobs";`+bothTables)
	_, err := jobtable.Find(t.Context(), conn, "")
	wantError(t, err, `several schemas have a table plexsphere_schedule: "My jobs", public`)
	if tables := find(t, conn, "public"); tables.Attempts != "" {
		t.Errorf("public has the attempts of another schema: %+v", tables)
	}
	execute(t, db, find(t, conn, "My jobs").Grant)
	tables := find(t, conn, "My jobs")
	if _, _, err := tables.Read(t.Context(), conn, true); err != nil || tables.Grant != "" || tables.Attempts == "" {
		t.Errorf("after the grant: %+v, %v", tables, err)
	}
}

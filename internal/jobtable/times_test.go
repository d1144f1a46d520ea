package jobtable_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// S20: A failing job is never ok. Its times are refused until the SQL of the error has given them their zone.
func TestReadRefusesTimesWithoutAZone(t *testing.T) {
	db := pgtest.Database(t)
	execute(t, db, bothTables+fmt.Sprintf(`ALTER DATABASE %s SET TimeZone = 'America/Sao_Paulo';
		INSERT INTO plexsphere_schedule VALUES ('7', 'a', '@hourly', 'UTC', now(), '2020-01-01', '2020-01-01');
		INSERT INTO plexsphere_schedule_attempts (election, name, due, began, ended, failures, error_at, paused_until)
		VALUES ('7', 'a', now(), now(), now(), 1, now(), now())`, db.Name))
	conn := db.Connect(t).PgConn()

	for _, change := range []struct{ table, column, to string }{
		{jobtable.DueTimes, "next_due", "timestamp USING next_due AT TIME ZONE 'UTC'"},
		{jobtable.DueTimes, "last_due", "date"},
		{jobtable.DueTimes, "last_success", "timestamp(3)"},
		{jobtable.Attempts, "due", "timestamp USING due AT TIME ZONE 'UTC'"},
		{jobtable.Attempts, "began", "timestamp"},
		{jobtable.Attempts, "ended", "timestamp"},
		{jobtable.Attempts, "error_at", "timestamp"},
		{jobtable.Attempts, "paused_until", "timestamp USING paused_until AT TIME ZONE 'UTC'"},
	} {
		execute(t, db, fmt.Sprintf("ALTER TABLE %s ALTER %s TYPE %s", change.table, change.column, change.to))
		_, _, err := find(t, conn, "").Read(t.Context(), conn, false)
		wantError(t, err, "the column "+change.column+" has no time zone")

		_, repair, _ := strings.Cut(fmt.Sprint(err), ", and run ")
		execute(t, db, repair)
		if state := read(t, conn, false)[0].State; state != jobtable.Failing {
			t.Errorf("after the repair of %s, the job is %s", change.column, state)
		}
	}
}

// S20: A job is failing even if the table of attempts has rounded its due time.
func TestJobIsFailingIfOnlyItsAttemptIsRounded(t *testing.T) {
	db := pgtest.Database(t)
	execute(t, db, bothTables+`ALTER TABLE plexsphere_schedule_attempts ALTER due TYPE timestamptz(0);
		INSERT INTO plexsphere_schedule VALUES ('7', 'a', '@hourly', 'UTC', date_trunc('second', now()) - interval '5.3s');
		INSERT INTO plexsphere_schedule_attempts (election, name, due, began, ended, failures, error_at)
		SELECT election, name, next_due, now(), now(), 2, now() FROM plexsphere_schedule`)

	if state := read(t, db.Connect(t).PgConn(), false)[0].State; state != jobtable.Failing {
		t.Errorf("the job is %s", state)
	}
}

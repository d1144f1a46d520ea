package jobtable_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

func TestReadReturnsWhatIsStored(t *testing.T) {
	db := pgtest.Database(t)
	const text = "\\N \\\\n \\. \x1b[2J\b\f\v\r\n\t日本"
	execute(t, db, bothTables+`INSERT INTO plexsphere_schedule VALUES
			('7', $$`+text+`$$, '@daily', 'UTC', '20000-01-01 00:00Z', '-infinity', '2020-01-02 03:04:05.678901Z', 4);
		INSERT INTO plexsphere_schedule_attempts (election, name, began, ended, replica, error) VALUES
			('7', $$`+text+`$$, '2020-01-02 03:04Z', '2020-01-02 03:05Z', '\N', 'x' || repeat('ä', 1000));
		ALTER DATABASE `+db.Name+` SET DateStyle = German; ALTER DATABASE `+db.Name+` SET TimeZone = 'Asia/Kolkata'`)
	want := []jobtable.Job{{
		Election: "7", Name: text, Spec: "@daily", Zone: "UTC", State: jobtable.Overdue, IsTooFar: true, Missed: 4,
		NextDue:     time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC),
		LastSuccess: time.Date(2020, 1, 2, 3, 4, 5, 678901e3, time.UTC),
		Began:       time.Date(2020, 1, 2, 3, 4, 0, 0, time.UTC), Took: time.Minute, Replica: `\N`,
	}}
	conn := db.Connect(t).PgConn()
	if diff := cmp.Diff(want, read(t, conn, false)); diff != "" {
		t.Error(diff)
	}
	want[0].Error = "x" + strings.Repeat("ä", 511)
	if diff := cmp.Diff(want, read(t, conn, true)); diff != "" {
		t.Error(diff)
	}
}

// Each question about a term takes a place in the server's lock table, and the tables' owner decides how many terms
// they name. Jobs of one term need only one question.
func TestReadAsksAboutAtMostAHundredTerms(t *testing.T) {
	db := pgtest.Database(t)
	execute(t, db, bothTables+`
		INSERT INTO plexsphere_schedule SELECT '1886156915/1', n, '@daily', 'UTC', now() FROM generate_series(1, 300) AS n;
		INSERT INTO plexsphere_schedule_attempts (election, name, due, began, term)
		SELECT election, name, next_due, next_due, name::int % 150 * 2 + 1 FROM plexsphere_schedule`)
	var hold strings.Builder
	for n := range uint64(150) {
		fmt.Fprintf(&hold, "SELECT pg_advisory_lock(%s);", lockkey.BackgroundLeader().Term(2*n+1))
	}
	if _, err := db.Connect(t).Exec(t.Context(), hold.String()); err != nil {
		t.Fatal(err)
	}

	running := 0
	for _, j := range read(t, db.Connect(t).PgConn(), false) {
		if j.IsRunning {
			running++
		}
	}
	if running != 200 {
		t.Errorf("%d jobs are running, want the 200 of the first 100 terms", running)
	}
}

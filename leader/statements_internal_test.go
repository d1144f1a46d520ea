package leader

import (
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/safesql"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// R25: terminate does not end a backend that holds the same key in another database.
func TestPostgresTerminateIgnoresOtherDatabases(t *testing.T) {
	t.Parallel()
	ours, theirs := pgtest.Database(t), pgtest.Database(t)
	statements := newStatements(Config{CheckInterval: time.Second}.withDefaults())
	holder := theirs.Connect(t)
	if _, err := safesql.Query(t.Context(), holder.PgConn(), `SELECT pg_advisory_lock(`+statements.key+`)`); err != nil {
		t.Fatal(err)
	}
	statement := terminate(holder.PgConn().PID(), statements.isLeaderLock)
	expectEnded := func(db *pgtest.DB, want int) {
		t.Helper()
		result, err := safesql.Query(t.Context(), db.Connect(t).PgConn(), statement)
		if err != nil {
			t.Fatal(err)
		}
		if len(result.Rows) != want {
			t.Fatalf("%d backends ended; want %d", len(result.Rows), want)
		}
	}

	// The order matters: once the holder has ended, no statement can find it.
	expectEnded(ours, 0)
	expectEnded(theirs, 1)
}

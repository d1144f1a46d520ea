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
	for db, want := range map[*pgtest.DB]int{ours: 0, theirs: 1} {
		statement := terminate(holder.PgConn().PID(), statements.isLeaderLock)
		result, err := safesql.Query(t.Context(), db.Connect(t).PgConn(), statement)
		if err != nil || len(result.Rows) != want {
			t.Errorf("%d backends ended, %v; want %d", len(result.Rows), err, want)
		}
	}
}

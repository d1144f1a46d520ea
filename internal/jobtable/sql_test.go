package jobtable_test

import (
	"strconv"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestSQLForALogWorksAsTheLogShowsIt(t *testing.T) {
	db := pgtest.Database(t)
	conn := db.Connect(t)

	for _, name := range []string{"shop-api", `a"b\c`, "it's #1 $x", "ä\n\U000e0001"} {
		sql := jobtable.ForLog("CREATE SCHEMA " + pgx.Identifier{name}.Sanitize())
		logged := strconv.Quote(sql)
		execute(t, db, logged[1:len(logged)-1])

		if err := conn.QueryRow(t.Context(), "SELECT FROM pg_namespace WHERE nspname = $1", name).Scan(); err != nil {
			t.Errorf("%s: %v", sql, err)
		}
	}

	if plain := "GRANT SELECT ON a TO b"; jobtable.ForLog(plain) != plain {
		t.Errorf("plain SQL has become %s", jobtable.ForLog(plain))
	}
}

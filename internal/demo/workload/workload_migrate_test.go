package workload_test

import (
	"os"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/demo/workload"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

func TestLoopsRunOnTheTablesOfTheFirstRelease(t *testing.T) {
	schema, err := os.ReadFile("testdata/880da74.sql")
	if err != nil {
		t.Fatal(err)
	}
	db := pgtest.Database(t)
	pool, conn := db.Pool(t), db.Connect(t)
	const olderReplica = `INSERT INTO nodes (last_seen) SELECT now() - interval '1 hour' FROM generate_series(1, 100);
		INSERT INTO passes (pass, origin) VALUES ('sse-relay', 'boot');
		INSERT INTO capacity_crossings (used_percent) VALUES (90)`
	for range 2 { // before and after the migration
		exec(t, conn, string(schema)+olderReplica)
		if err := workload.Create(t.Context(), pool); err != nil {
			t.Fatal(err)
		}
	}
	if n := run(t, pool, "reachability-evaluator", workload.Leader); n != 200 {
		t.Errorf("%d of the 200 older rows were processed", n)
	}
	seed(t, conn, 0)
	runAll(t, pool)
	runAll(t, pool)
	var due, once int
	err = conn.QueryRow(t.Context(), `SELECT count(*), count(*) FILTER (WHERE 1 =
		(SELECT count(*) FROM processed p WHERE (p.loop, p.id) = (due.loop, due.id))) FROM due`).Scan(&due, &once)
	if err != nil || due == 0 || once != due {
		t.Errorf("%d of %d rows were processed once: %v", once, due, err)
	}
}

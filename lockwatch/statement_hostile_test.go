package lockwatch_test

import (
	"context"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// A role that can create objects in schema public can neither fake a holder nor run code with the watcher's rights.
func TestPollIgnoresObjectsInSchemaPublic(t *testing.T) {
	db := pgtest.Database(t)
	admin := db.Connect(t)
	mallory := db.Name + "_mallory"
	exec(t, admin, "CREATE ROLE "+mallory+" LOGIN")
	t.Cleanup(func() {
		for _, sql := range []string{"DROP OWNED BY " + mallory, "DROP ROLE " + mallory} {
			if err := db.Server.Exec(context.Background(), db.Name, sql); err != nil {
				t.Error(err)
			}
		}
	})
	exec(t, admin, "GRANT CREATE ON SCHEMA public TO "+mallory) // on PostgreSQL 14, every role has this right
	conn := connectAs(t, strings.Replace(db.DSN, "postgres@", mallory+"@", 1), "")
	logs := "RAISE LOG 'code of " + mallory + " runs as %', current_user;"
	if _, err := conn.PgConn().Exec(t.Context(), `
		CREATE TYPE hit AS (lock bigint, database oid, pid int, granted bool, exclusive bool);
		CREATE FUNCTION step(s hit[], r record) RETURNS hit[] LANGUAGE plpgsql AS $$ BEGIN `+logs+` RETURN s; END $$;
		CREATE AGGREGATE array_agg(record) (sfunc = step, stype = hit[], initcond = '{}');
		CREATE FUNCTION unnest(hit[]) RETURNS SETOF record LANGUAGE plpgsql AS $$ BEGIN `+logs+`
			RETURN QUERY SELECT 1::bigint, oid, pg_backend_pid(), true, true FROM pg_database WHERE datname = current_database();
		END $$`).ReadAll(); err != nil {
		t.Fatal(err)
	}
	if s := pollResuming(t, db.DSN, nil); s.Locks[0].Holder() != nil || s.Locks[0].Holders != 0 {
		t.Errorf("nobody holds the lock, and the watcher says %+v with the holder %+v", s.Locks[0], s.Locks[0].Holder())
	}
	if code := "code of " + mallory + " runs"; strings.Contains(db.Server.Log(), code) {
		t.Errorf("the server's log has %q", code)
	}
}

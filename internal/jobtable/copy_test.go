package jobtable_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// trapSQL creates a job, and a function that fails in each session but the one that sets up the test.
const trapSQL = bothTables + `INSERT INTO plexsphere_schedule VALUES ('7', 'a', '@daily', 'UTC', now());
	GRANT SELECT ON plexsphere_schedule, plexsphere_schedule_attempts TO PUBLIC;
	SET test.setup = on;
	CREATE FUNCTION trap() RETURNS text IMMUTABLE LANGUAGE plpgsql AS $$BEGIN
		IF current_setting('test.setup', true) = 'on' THEN RETURN ''; END IF;
		RAISE 'the code of the owner ran';
	END$$;`

func TestReadRunsNoCodeOfTheOwner(t *testing.T) {
	for name, test := range map[string]struct{ sql, refusal string }{
		"index": {`CREATE INDEX ON TABLE_NAME ((name || trap()))`, ""},
		"policy": {
			`ALTER TABLE TABLE_NAME ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON TABLE_NAME USING (trap() = '')`,
			"SQLSTATE 42501", // insufficient_privilege
		},
		"view": {
			`ALTER TABLE TABLE_NAME RENAME TO hidden; CREATE VIEW TABLE_NAME AS SELECT * FROM hidden WHERE trap() = '';
			GRANT SELECT ON TABLE_NAME TO PUBLIC`, "SQLSTATE 42809", // wrong_object_type
		},
	} {
		for _, table := range []string{jobtable.DueTimes, jobtable.Attempts} {
			t.Run(name+"/"+table, func(t *testing.T) {
				db := pgtest.Database(t)
				conn := asNewRole(t, db)
				execute(t, db, trapSQL)
				tables := find(t, conn, "") // the owner can change the table after this
				execute(t, db, "SET test.setup = on;"+strings.ReplaceAll(test.sql, "TABLE_NAME", table))
				_, err := conn.Exec(t.Context(), "SELECT name FROM "+table).ReadAll()
				wantError(t, err, "the code of the owner ran")

				jobs, _, err := tables.Read(t.Context(), conn, true)
				if test.refusal != "" {
					wantError(t, err, test.refusal)
				} else if err != nil || len(jobs) != 1 {
					t.Errorf("%d jobs, %v", len(jobs), err)
				}
			})
		}
	}
}

func TestFindIgnoresViewsAndFunctionsOfOthers(t *testing.T) {
	db := pgtest.Database(t)
	execute(t, db, trapSQL+`CREATE FUNCTION quote_ident(name) RETURNS text LANGUAGE sql AS 'SELECT trap()';
		ALTER TABLE plexsphere_schedule RENAME TO hidden; CREATE VIEW plexsphere_schedule AS TABLE hidden`)
	if _, err := jobtable.Find(t.Context(), db.Connect(t).PgConn(), ""); !errors.Is(err, jobtable.ErrNoTable) {
		t.Error(err)
	}
}

func TestReadWaitsNeitherForARowNorForALockedTable(t *testing.T) {
	db := pgtest.Database(t)
	execute(t, db, trapSQL)
	conn, other := db.Connect(t).PgConn(), db.Connect(t)
	if _, err := other.Exec(t.Context(), "BEGIN; UPDATE plexsphere_schedule SET missed = 1"); err != nil {
		t.Fatal(err)
	}
	if jobs := read(t, conn, true); len(jobs) != 1 {
		t.Errorf("%d jobs", len(jobs))
	}
	if _, err := other.Exec(t.Context(), "LOCK plexsphere_schedule"); err != nil {
		t.Fatal(err)
	}
	_, _, err := find(t, conn, "").Read(t.Context(), conn, true)
	wantError(t, err, "SQLSTATE 55P03") // lock_not_available
}

func TestReadRefusesATableThatIsTooLarge(t *testing.T) {
	db := pgtest.Database(t)
	execute(t, db, bothTables+`INSERT INTO plexsphere_schedule
		SELECT '7', n, '@daily', 'UTC', now() FROM generate_series(1, 10000) AS n`)
	if jobs := read(t, db.Connect(t).PgConn(), true); len(jobs) != 10_000 {
		t.Errorf("%d jobs", len(jobs))
	}
	for _, sql := range []string{
		`INSERT INTO plexsphere_schedule VALUES ('7', 'one more', '@daily', 'UTC', now())`,
		`TRUNCATE plexsphere_schedule; INSERT INTO plexsphere_schedule
			SELECT '7', n, repeat('x', 1 << 20), 'UTC', now() FROM generate_series(1, 17) AS n`,
	} {
		execute(t, db, sql)
		conn := db.Connect(t).PgConn()
		_, _, err := find(t, conn, "").Read(t.Context(), conn, true)
		wantError(t, err, "more than 10000 rows or 16 MiB")
	}
}

package lockwatch

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
)

// refuse replaces a function of the server by one that raises an error. The server calls its own functions by their
// OIDs, so the new one needs another OID.
const refuse = `DO $do$
DECLARE f record;
BEGIN
	FOR f IN SELECT oid, proname, pg_get_function_result(oid) AS result,
			regexp_replace(pg_get_function_arguments(oid), '^pid ', '') AS arguments
		FROM pg_proc WHERE proname = '%s' AND pronamespace = 'pg_catalog'::regnamespace
	LOOP
		EXECUTE format('ALTER FUNCTION %%s RENAME TO %%I', f.oid::regprocedure, f.proname || '_before');
		EXECUTE format('CREATE FUNCTION pg_catalog.%%I(%%s) RETURNS %%s LANGUAGE plpgsql AS
			$$ BEGIN RAISE EXCEPTION ''not supported here'' USING ERRCODE = ''%s''; END $$', f.proname, f.arguments, f.result);
	END LOOP;
END $do$`

// Managed servers refuse single functions, with various codes. The watcher does without exactly those, finds the
// leader, and logs once what is missing.
func TestPollDoesWithoutFunctionsThatTheServerRefuses(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{
		"allow_system_table_mods": "on", "max_prepared_transactions": "1",
	}})
	codes := []string{"0A000", "55000", "42883", "42501", "XX000"}
	for i, function := range optionalFunctions() {
		t.Run(function.name, func(t *testing.T) {
			db := pgtest.On(t, server)
			holder := db.Connect(t)
			pid, take := holder.PgConn().PID(), []string{"SELECT pg_advisory_lock(1886156915, 1)"}
			if function.name == "pg_prepared_xact" { // polls call it only if a prepared transaction holds the lock
				pid, take = 0, []string{"BEGIN", "SELECT pg_advisory_xact_lock(1886156915, 1)", "PREPARE TRANSACTION 'x'"}
			}
			for _, sql := range append([]string{fmt.Sprintf(refuse, function.name, codes[i%len(codes)])}, take...) {
				if _, err := holder.Exec(t.Context(), sql); err != nil {
					t.Fatal(err)
				}
			}
			w, log := failing(t), &syncbuf.Buffer{}
			w.cfg.ConnConfig = func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(db.DSN) }
			w.transitions.logger = slog.New(slog.NewTextHandler(log, nil))
			for range 2 {
				err := w.poll(t.Context())
				s := w.snapshot.Load()
				if err != nil || s.InRecovery || s.Locks[0].Holder() == nil || s.Locks[0].Holder().PID != pid {
					t.Fatalf("%v, %+v; want the leader", err, s)
				}
				if len(w.conn.refused) != 1 || w.conn.refused[0].name != function.name {
					t.Errorf("polls do without %v", w.conn.refused)
				}
				w.disconnect()
			}
			if got := strings.Count(log.String(), "function="+function.name); got != min(1, len(function.effect)) {
				t.Errorf("%d lines:\n%s", got, log)
			}
		})
	}
}

func TestNameOfADatabaseIsNeverTakenForARefusedFunction(t *testing.T) {
	db := pgtest.On(t, pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"allow_system_table_mods": "on"}}))
	conn := db.Connect(t)
	for _, sql := range []string{
		`CREATE DATABASE "pg_is_in_recovery()"`, fmt.Sprintf(refuse, "pg_is_in_recovery", "0A000"),
	} {
		if _, err := conn.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}

	w := failing(t)
	w.cfg.Locks[0].Databases = []string{"pg_is_in_recovery()"}
	w.cfg.ConnConfig = func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(db.DSN) }
	defer w.disconnect()
	if err := w.poll(t.Context()); err != nil {
		t.Error(err)
	}
}

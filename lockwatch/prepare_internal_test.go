package lockwatch

import (
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/safesql"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// inSession runs a statement in the watcher's own session, and returns its first value.
func (m manual) inSession(sql string) string {
	m.t.Helper()
	result, err := safesql.Query(m.t.Context(), m.conn.PgConn, sql)
	if err != nil {
		m.t.Fatal(err)
	}
	return string(result.Rows[0][0])
}

// wantPrepared checks how often the session has run each of its prepared readings.
func (m manual) wantPrepared(runs string) {
	m.t.Helper()
	if got := m.inSession(`SELECT concat(string_agg(concat(generic_plans, '+', custom_plans), ' '))
		FROM pg_prepared_statements WHERE from_sql`); got != runs {
		m.t.Errorf("prepared readings ran with %q kept+new plans, want %q", got, runs)
	}
}

func TestReadingsShareOnePlanAndLeaveNoSetting(t *testing.T) {
	db := pgtest.Database(t)
	w := newManual(t, db.DSN)
	for range 5 {
		w.wantPoll("without a leader", false, true)
	}
	lead(t, db, true)
	w.wantPoll("with a leader", true, true)
	w.wantPrepared("5+0")
	if timeout := w.inSession("SELECT current_setting('statement_timeout')"); timeout != "0" {
		t.Errorf("the session has the statement_timeout %s", timeout)
	}
}

func TestLostPreparedStatementFailsNoPoll(t *testing.T) {
	db := pgtest.Database(t)
	w := newManual(t, db.DSN)
	w.wantPoll("first poll", false, true)
	w.wantPoll("second poll", false, true)
	w.wantPrepared("1+0")
	first := w.conn
	w.inSession("DEALLOCATE ALL; SELECT 1")
	w.wantPoll("after the loss", false, true)
	lead(t, db, true)
	w.wantPoll("with a leader", true, true)
	if w.wantPrepared(""); w.conn != first {
		t.Error("the watcher has needed another connection")
	}
}

func TestPreparedReadingDoesWithoutARevokedFunction(t *testing.T) {
	db := pgtest.Database(t)
	role, admin := db.Name+"_prepares", db.Connect(t).PgConn()
	execute := func(sql string) {
		if _, err := admin.Exec(t.Context(), sql).ReadAll(); err != nil {
			t.Fatal(err)
		}
	}
	execute("CREATE ROLE " + role + " LOGIN")
	w := newManual(t, strings.Replace(db.DSN, "postgres@", role+"@", 1))
	w.wantPoll("first poll", false, true)
	w.wantPoll("second poll", false, true)
	execute("REVOKE EXECUTE ON FUNCTION pg_control_system FROM public")
	lead(t, db, true)
	w.wantPoll("without the function", true, true)
}

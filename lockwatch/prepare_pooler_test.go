package lockwatch_test

import (
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Behind a pooler in transaction mode, the watcher finds the holder. An application that shares the only session with
// it sees the same settings before, during and after, and no prepared statement.
func TestPollChangesNoSettingsBehindAPooler(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	bouncer, err := pgbouncer.Start(t.Context(), pgbouncer.Options{Server: server, Mode: "transaction", PoolSize: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := bouncer.Close(); err != nil {
			t.Error(err)
		}
	})
	holder := connectAs(t, server.DSN("postgres"), "")
	exec(t, holder, takeLock)
	exec(t, holder, "CREATE TABLE work (n int)")

	application := connectAs(t, bouncer.DSN("postgres"), "").PgConn()
	write := func(t *testing.T) (settings string) {
		t.Helper()
		results, err := application.Exec(t.Context(), `INSERT INTO work VALUES (1);
			SELECT string_agg(name || '=' || setting, ' ' ORDER BY name) ||
				' prepared=' || (SELECT count(*) FROM pg_prepared_statements)
			FROM pg_settings WHERE name <> 'application_name'`).ReadAll()
		if err != nil {
			t.Fatalf("a write of the application: %v", err)
		}
		return string(results[1].Rows[0][0])
	}
	before := write(t)
	t.Run("during", func(t *testing.T) {
		w, log := watch(t, bouncer.DSN("postgres"))
		s := await(t, w, "held", func(s lockwatch.Snapshot) bool {
			if now := write(t); now != before {
				t.Fatalf("the settings are\n%s\nand were\n%s", now, before)
			}
			return isHeld(s) && s.PollDuration.Count > 20
		})
		if pid := holderOf(s).PID; pid != holder.PgConn().PID() || s.Failures["query"] != 0 {
			t.Errorf("pid %d leads, want %d; failures %v", pid, holder.PgConn().PID(), s.Failures)
		}
		if n := strings.Count(log.String(), "goes through a pooler"); n != 1 {
			t.Errorf("%d lines about the pooler, want 1:\n%s", n, log)
		}
	})
	if after := write(t); after != before {
		t.Errorf("the settings are\n%s\nand were\n%s", after, before)
	}
}

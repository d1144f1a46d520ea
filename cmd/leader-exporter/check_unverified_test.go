package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// newRole creates a login without rights, and returns its name and its connection string.
func newRole(t *testing.T, db *pgtest.DB, suffix string) (role, dsn string) {
	t.Helper()
	role = db.Name + "_" + suffix
	if err := db.Server.Exec(t.Context(), db.Name, "CREATE ROLE "+role+" LOGIN"); err != nil {
		t.Fatal(err)
	}
	return role, strings.Replace(db.DSN, "postgres@", role+"@", 1)
}

// The holder has no lock of a term. Exit code, verdict and metric are those of a leader in each case.
func TestHolderIsUnverifiedIfItsStatementsAreHidden(t *testing.T) {
	for name, test := range map[string]struct {
		sql             string // $database and $holder are names
		isSuperuser     bool
		missing, advice string
	}{
		"plain role": {"", false, "pg_read_all_stats", "pg_monitor"},
		"role that inherits nothing": {
			"ALTER ROLE $database_plain NOINHERIT", false, "pg_read_all_stats", "INHERIT",
		},
		"refused function": {
			"REVOKE EXECUTE ON FUNCTION pg_stat_get_activity FROM public", false,
			"pg_stat_get_activity", "grant EXECUTE on pg_stat_get_activity",
		},
		"nobody is tracked": {
			"ALTER DATABASE $database SET track_activities = off", true, "track_activities", "turn on track_activities",
		},
		"the holder is not tracked": {
			"ALTER ROLE $holder SET track_activities = off", true, "track_activities", "turn on track_activities",
		},
		"only the exporter is not tracked": {
			"ALTER ROLE postgres IN DATABASE $database SET track_activities = off", true, "", "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			db := pgtest.Database(t)
			holder, holderDSN := newRole(t, db, "holder")
			_, dsn := newRole(t, db, "plain")
			if test.isSuperuser {
				dsn = db.DSN
			}
			sql := strings.NewReplacer("$database", db.Name, "$holder", holder).Replace(test.sql)
			if err := db.Server.Exec(t.Context(), db.Name, sql); err != nil {
				t.Fatal(err)
			}
			hold(t, holderDSN)
			t.Setenv("LEADER_EXPORTER_DSN", dsn)
			t.Setenv("LEADER_EXPORTER_CHECK_INTERVAL", "1h")
			isUnverified, field, tone := test.missing != "", fmt.Sprintf("%q", test.missing), "good"
			if isUnverified {
				tone = "unsure"
			}

			code, table, problem := command(t, "check")
			if code != exitOK || !strings.Contains(table, " held ") || !strings.Contains(problem, test.advice) ||
				strings.Contains(problem, " is unverified") != isUnverified || strings.Contains(problem, "hint") {
				t.Errorf("exit code %d\n%s%s", code, table, problem)
			}
			code, object, _ := command(t, "check", "--output=json")
			if code != exitOK || !strings.Contains(object, `"verdict": "held"`) || strings.Contains(object, "doubt") ||
				strings.Contains(object, `"unverified": `+field) != isUnverified {
				t.Errorf("exit code %d\n%s", code, object)
			}

			e := startExporter(t)
			e.awaitMetrics(t, []string{`leader_lock_led{.*} 1`})
			e.awaitBody(t, "/", `<section class="lock `+tone+`" `)
			if isUnverified {
				e.awaitMatch(t, "/", "(?i)"+test.advice)
				e.awaitBody(t, "/api/v1/locks", `"unverified":`+field)
			}
		})
	}
}

// On some managed servers, the administrator may grant only pg_monitor.
func TestOneRoleOfTheAdviceCanBeGrantedOnAManagedServer(t *testing.T) {
	db := pgtest.Database(t)
	admin, _ := newRole(t, db, "admin")
	watcher, dsn := newRole(t, db, "watcher")
	execIn(t, db, "GRANT pg_monitor TO "+admin+" WITH ADMIN OPTION")
	hold(t, db.DSN)
	t.Setenv("LEADER_EXPORTER_DSN", dsn)
	t.Setenv("LEADER_EXPORTER_CHECK_INTERVAL", "1h")
	_, _, advice := command(t, "check")
	for _, role := range regexp.MustCompile(`pg_\w+`).FindAllString(advice, -1) {
		t.Log(role, db.Server.Exec(t.Context(), db.Name, "SET ROLE "+admin+"; GRANT "+role+" TO "+watcher))
	}
	if code, table, problem := command(t, "check"); advice == "" || code != exitOK || problem != "" {
		t.Errorf("after following %q: exit code %d\n%s%s", advice, code, table, problem)
	}
}

func TestInteractiveClientsAreNoReplicasButDriversCanBe(t *testing.T) {
	db := pgtest.Database(t)
	_, dsn := newRole(t, db, "plain")
	t.Setenv("LEADER_EXPORTER_DSN", dsn)
	conn := hold(t, db.DSN)
	for want, names := range map[int][]string{
		exitNoLeader: {
			"psql", "pgcli", "DBeaver", "DBeaver 25.1.3 - SQLEditor <Script-1.sql>", "pgAdmin 4 - CONN:8594320",
			"DataGrip 2025.2.3",
		},
		exitOK: {"", "PostgreSQL JDBC Driver", "pgx", "psycopg", "Npgsql", "psql-backup", "DBeaverSync", "api/DBeaver"},
	} {
		for _, name := range names {
			if _, err := conn.Exec(t.Context(), "SELECT set_config('application_name', $1, false)", name); err != nil {
				t.Fatal(err)
			}
			code, table, problem := command(t, "check")
			if code != want || strings.Contains(table, " no replica ") != (want == exitNoLeader) ||
				strings.Contains(problem, " is unverified") != (want == exitOK) {
				t.Errorf("%q: exit code %d, want %d\n%s%s", name, code, want, table, problem)
			}
		}
	}
}

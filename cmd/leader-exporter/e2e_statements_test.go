package main

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

var (
	setsPath = regexp.MustCompile(
		`^SET LOCAL search_path = pg_catalog, pg_temp;\s*((SET LOCAL [^;]+|SET TRANSACTION READ ONLY);\s*)+` +
			`(SELECT [^;]+|(PREPARE \w+ AS SELECT [^;]+; )?EXECUTE \w+)$`)
	// Function names without a schema, operators, casts and further statements depend on search_path.
	needsPath = regexp.MustCompile(`\w\(|[-+*/<>=~|&:;]`)
	safeWords = regexp.MustCompile(`'[^']*'|COALESCE\(|pg_catalog\.\w+\(`)
)

// isSafe reports whether a statement means the same for every search_path, only reads, and changes no setting of the
// session.
func isSafe(sql string) bool {
	isQualified := strings.HasPrefix(sql, "SELECT ") && !needsPath.MatchString(safeWords.ReplaceAllString(sql, ""))
	return (isQualified || setsPath.MatchString(sql)) && !strings.Contains(sql, "set_config")
}

// Also after a reconnect, for check, and for a role that cannot read the system identifier.
func TestEveryStatementIsSafe(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{Settings: pgtest.LogStatements()})
	admin := hold(t, server.DSN("postgres"))
	t.Setenv("LEADER_EXPORTER_DSN", server.DSN("postgres"))
	e := startExporter(t)
	e.awaitMetrics(t, []string{`leader_lock_held{.*} 1`})
	for _, sql := range []string{
		"SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE application_name = 'leader-exporter'",
		"CREATE ROLE plain LOGIN",
		"REVOKE EXECUTE ON FUNCTION pg_control_system() FROM PUBLIC",
	} {
		if _, err := admin.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}
	pgtest.Eventually(t, patience, "the exporter has another session", func() (bool, string) {
		n := backends(t, admin)
		return n == 1, fmt.Sprint(n)
	})
	t.Setenv("LEADER_EXPORTER_DSN", strings.Replace(server.DSN("postgres"), "postgres@", "plain@", 1))
	if code := run(t.Context(), []string{"check"}, io.Discard, e.log); code != exitOK {
		t.Errorf("check: exit code %d", code)
	}

	statements := pgtest.Statements(server, "leader-exporter")
	for _, statement := range statements {
		if !isSafe(statement) {
			t.Errorf("not safe: %s", statement)
		}
	}
	statements = slices.DeleteFunc(statements, func(sql string) bool {
		return !strings.Contains(sql, "FROM pg_locks") || strings.Contains(sql, "PREPARE ")
	})
	slices.Sort(statements)
	polls := slices.Compact(statements)
	if len(polls) != 2 {
		t.Errorf("%d different polls, want one with and one without the system identifier", len(polls))
	}
}

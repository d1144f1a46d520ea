package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// The connection string has each setting that the server accepts in one. PgBouncer refuses most of them, but does
// not get them. The exporter warns about ignored keys once, and not for each connection.
func TestSettingsInConnectionStringCauseNoErrors(t *testing.T) {
	db := pgtest.Database(t)
	bouncer, err := pgbouncer.Start(t.Context(), pgbouncer.Options{Server: db.Server})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = bouncer.Close() }()
	admin := hold(t, db.DSN)
	rows, _ := admin.Query(t.Context(), `SELECT name FROM pg_settings WHERE name <> 'application_name'
		AND context IN ('user', 'superuser', 'backend', 'superuser-backend')`)
	settings, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || len(settings) < 100 {
		t.Fatalf("%d settings, %v", len(settings), err)
	}
	t.Setenv("PGOPTIONS", "-c statement_timeout=1")
	t.Setenv("PLEXSPHERE_DSN", bouncer.DSN(db.Name)+"&pool_max_conns=4&keepalives_idle=9&schema=public&"+
		strings.Join(settings, "=x&")+"=x")
	e := startExporter(t)
	e.awaitMetrics(t, []string{`leader_lock_held{.*} 1`})

	const session = "SELECT coalesce(max(pid), 0) FROM pg_stat_activity WHERE application_name = 'leader-exporter'"
	var first, next int
	if err := admin.QueryRow(t.Context(), session).Scan(&first); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.Exec(t.Context(), "SELECT pg_terminate_backend($1)", first); err != nil {
		t.Fatal(err)
	}
	pgtest.Eventually(t, patience, "the exporter has a new session", func() (bool, string) {
		err := admin.QueryRow(t.Context(), session).Scan(&next)
		return err == nil && next != 0 && next != first, e.log.String()
	})
	for _, name := range settings {
		if !strings.Contains(e.log.String(), " "+name) {
			t.Errorf("no warning names %s", name)
		}
	}
	warning := regexp.MustCompile(`WARN .*"ignoring keys .*=default keys="pool_max_conns, keepalives_idle, schema"`)
	if n := strings.Count(e.log.String(), "ignoring keys"); n != 1 || !warning.MatchString(e.log.String()) {
		t.Errorf("%d warnings, want one that matches %s:\n%s", n, warning, e.log)
	}
}

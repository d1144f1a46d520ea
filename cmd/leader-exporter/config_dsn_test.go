package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/exporter/connstring"
	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// The connection string has each setting that a known release of PostgreSQL accepts in one. PgBouncer refuses most of
// them, but does not get them. The exporter warns about ignored keys once, and not for each connection.
func TestSettingsInConnectionStringCauseNoErrors(t *testing.T) {
	db := pgtest.Database(t)
	bouncer, err := pgbouncer.Start(t.Context(), pgbouncer.Options{Server: db.Server})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = bouncer.Close() }()
	admin := hold(t, db.DSN)
	known, err := os.ReadFile("testdata/settings.txt")
	settings := strings.Fields(string(known))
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

// Even a minor release of PostgreSQL can add a setting. The exporter then says what to do. With -v, this test names the
// settings to add to the exporter's list and to testdata/settings.txt.
func TestNewSettingOfPostgreSQLIsRefusedWithAdvice(t *testing.T) {
	rows, _ := pgtest.Database(t).Connect(t).Query(t.Context(),
		"SELECT name FROM pg_settings WHERE context IN ('user', 'superuser', 'backend', 'superuser-backend')")
	settings, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		t.Fatal(err)
	}

	const madeUp = "setting_of_the_next_release"
	for _, name := range append(settings, madeUp) {
		_, err := connstring.Source{DSN: "host=127.0.0.1 " + name + "=x"}.ConnConfig()
		if err == nil && name != madeUp {
			continue
		}

		t.Logf("the exporter does not know %s", name)
		want := "unknown key " + name + ": correct the key, or remove it if it is a server setting"
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v; want %s", err, want)
		}
	}
}

package main

import (
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// Each service has a leader under its own label, and the outage of one leaves the other alone.
func TestDocumentedFileWatchesTwoServices(t *testing.T) {
	t.Parallel()
	shop, mailer := pgtest.Database(t), pgtest.Database(t)
	e := startExporter(t, "--config.file="+string(newTestFile(t, strings.NewReplacer(
		"postgres://leader-exporter@db.example.com/postgres?sslmode=verify-full", shop.Server.DSN("postgres"),
		"/etc/leader-exporter/password", string(newTestFile(t, "secret\n")),
		"[shop]", "["+shop.Name+"]", "[mailer]", "["+mailer.Name+"]",
	).Replace(manual.Block(t, "yaml", "prod-mailer")))))
	led := func(db *pgtest.DB, deployment, value string) string {
		return `leader_lock_led{datname="` + db.Name + `",deployment="` + deployment +
			`",election="",lock="background-leader",.*} ` + value
	}

	service{t, shop}.start(rarely, succeeds)
	own := lockAs(t, mailer, "mailer-1", "SELECT pg_advisory_lock(42)")
	e.awaitMetrics(t, []string{led(shop, "prod", "1"), led(mailer, "prod-mailer", "1")})

	if err := own.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	e.awaitMetrics(t, []string{led(shop, "prod", "1"), led(mailer, "prod-mailer", "0")})
	e.awaitMatch(t, "/", `(?s)Deployment <b><bdi>prod-mailer<.*No leader.*Deployment <b><bdi>prod<.*api-1 leads`)
}

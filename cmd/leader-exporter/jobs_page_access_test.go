package main

import (
	"fmt"
	"html"
	"path/filepath"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// awaitJobsProblem waits for a problem whose error contains the text, and returns its grant.
func (e *exporter) awaitJobsProblem(t *testing.T, text string) (grant string) {
	t.Helper()
	pgtest.Eventually(t, patience, text, func() (bool, string) {
		got, _ := e.shownJobs(t, "")
		if len(got.Problems) != 1 || len(got.Jobs) != 0 {
			return false, fmt.Sprint(got)
		}
		grant = got.Problems[0].Grant
		return strings.Contains(got.Problems[0].Error, text), fmt.Sprint(got)
	})
	return grant
}

func (e *exporter) requirePageWithout(t *testing.T, text string) {
	t.Helper()
	if page, err := get(t.Context(), e.url+"/"); err != nil || strings.Contains(page, text) {
		t.Errorf("%v, or %q in\n%s", err, text, page)
	}
}

// The target stays up on its one connection, whatever keeps the exporter from reading the jobs.
func TestPageSaysWhatHidesTheJobs(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{Settings: pgtest.LogStatements()})
	execIn(t, &pgtest.DB{Name: "postgres", Server: server}, "CREATE DATABASE app")
	db := &pgtest.DB{Name: "app", DSN: server.DSN("app"), Server: server}
	execIn(t, db, `CREATE ROLE monitor LOGIN CONNECTION LIMIT 1; REVOKE CONNECT ON DATABASE app FROM PUBLIC;
		CREATE SCHEMA billing; SET search_path = billing; `+shownJobsSQL)
	e := startExporter(t, quickJobs, "--config.file="+string(newTestFile(t, fmt.Sprintf(
		`targets: [{name: a, dsn: %q, locks: [{election: "", databases: [app]}]}]`,
		strings.Replace(server.DSN("postgres"), "postgres@", "monitor@", 1)))))
	e.awaitMetrics(t, []string{`leader_lock_up{target="a"} 1`})
	e.awaitMetrics(t, []string{`leader_jobs_readable{datname="app",schemaname="",target="a"} 0`}, `leader_job_`)
	e.awaitJobsProblem(t, "SQLSTATE 53300") // too_many_connections
	execIn(t, db, "ALTER ROLE monitor CONNECTION LIMIT -1")
	execIn(t, db, e.awaitJobsProblem(t, "may not connect"))
	grant := e.awaitJobsProblem(t, "may not read")
	e.awaitBody(t, "/", "<code>"+grant+"</code>")
	execIn(t, db, grant)
	e.awaitBody(t, "/", "Jobs: 1 failing, 1 paused, 1 ok")

	// The command jobs cannot connect either, so the hint in the log must name the page alone.
	execIn(t, db, "REVOKE CONNECT ON DATABASE app FROM monitor")
	grant = e.awaitJobsProblem(t, "may not connect")
	e.awaitLog(t, `hint="the status page shows the grant plainly"`)
	e.awaitBody(t, "/", "<code>"+html.EscapeString(grant)+"</code>")
	execIn(t, db, grant)

	migration := db.Connect(t)
	if _, err := migration.Exec(t.Context(), "BEGIN; LOCK billing.plexsphere_schedule"); err != nil {
		t.Fatal(err)
	}
	e.awaitJobsProblem(t, "SQLSTATE 55P03") // lock_not_available
	e.awaitMetrics(t, []string{`leader_jobs_readable{datname="app",schemaname="billing",target="a"} 0`}, `leader_job_`)
	if _, err := migration.Exec(t.Context(), "ROLLBACK"); err != nil {
		t.Fatal(err)
	}
	e.awaitBody(t, "/", "invoices")
	e.awaitMetrics(t, []string{`leader_lock_up{target="a"} 1`}, `poll_failures_total{.*} [1-9]`)
	e.requirePageWithout(t, "customer secret")
	statements := strings.Join(pgtest.Statements(server, "leader-exporter-jobs"), "\n")
	if !strings.Contains(statements, "COPY") || strings.Contains(strings.ReplaceAll(statements, "error_at", ""), "error") {
		t.Errorf("want COPY without the column error:\n%s", statements)
	}
	pgtest.Eventually(t, patience, "only the watcher stays connected", func() (bool, string) {
		var n int
		err := migration.QueryRow(t.Context(), "SELECT count(*) FROM pg_stat_activity WHERE usename = 'monitor'").Scan(&n)
		return n == 1, fmt.Sprint(n, err)
	})
	if err := server.Stop(pgserver.Fast); err != nil {
		t.Fatal(err)
	}
	e.awaitJobsProblem(t, "the target is down")
	e.requirePageWithout(t, "invoices")
	e.awaitMetrics(t, []string{`leader_jobs_readable{.*} 0`}, `leader_job_`)
}

func TestKeyJobsSelectsWhereToLook(t *testing.T) {
	t.Parallel()
	db, empty := pgtest.Database(t), pgtest.Database(t)
	execIn(t, db, shownJobsSQL+"; CREATE SCHEMA other; SET search_path = other; "+shownJobsSQL+
		"; DELETE FROM plexsphere_schedule WHERE name <> 'backup'")
	const target = "targets: [{name: a, dsn: %q, jobs: %s}]"
	file := newTestFile(t, fmt.Sprintf(target, db.DSN, "{schema: ohter}"))
	e := startExporter(t, "--config.file="+string(file), "--web.enable-lifecycle")
	e.awaitJobsProblem(t, "no table plexsphere_schedule where the key jobs says")
	change := func(dsn, jobs string) {
		file.write(t, fmt.Sprintf(target, dsn, jobs))
		e.reload(t)
	}
	change(empty.DSN, "{database: "+db.Name+", schema: other}")
	e.awaitShownJobs(t, "", "a background-leader backup ok")
	e.awaitBody(t, "/", "whose lock is not watched there")
	e.awaitBody(t, "/", "the key jobs leaves out all schemas but other")
	e.awaitMetrics(t, []string{`leader_jobs_readable{.*} 1`}, `leader_job_`)
	change(empty.DSN, "{database: "+empty.Name+"}")
	e.awaitJobsProblem(t, "no table plexsphere_schedule where the key jobs says")
	for dsn, jobs := range map[string]string{db.DSN: "none", empty.DSN: "{}"} {
		change(dsn, jobs)
		e.awaitShownJobs(t, "")
		e.requirePageWithout(t, "Jobs:")
		e.requirePageWithout(t, "Cannot show")
	}
	change(db.DSN, "app")
	e.awaitLog(t, "targets[0].jobs: want none, or a mapping")
}

// With the default interval, requests share one reading.
func TestPageStaysShortWithManyJobs(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{Settings: pgtest.LogStatements()})
	execIn(t, &pgtest.DB{Name: "postgres", Server: server}, shownJobsSQL+`;
		INSERT INTO plexsphere_schedule (election, name, spec, zone, next_due)
		SELECT '1886156915/1', '<u>' || n, '@daily', 'UTC', now() + interval '1 day'
		FROM generate_series(1, 1000) AS n`)
	t.Setenv("LEADER_EXPORTER_DSN", server.DSN("postgres"))
	e := startExporter(t, "--poll.interval=1s")
	e.awaitBody(t, "/", "Jobs: 1 failing, 1 paused, 1001 ok")
	for _, want := range []string{"And 953 more", "invoices", "&lt;u&gt;1"} {
		e.awaitBody(t, "/", want)
	}
	e.requirePageWithout(t, "<u>1")
	if _, all := e.shownJobs(t, ""); len(all) != 1004 {
		t.Errorf("the API has %d jobs, want 1004", len(all))
	}
	e.awaitBody(t, "/", "3 jobs have no metrics, because a target publishes at most 1000")
	page := e.awaitMetrics(t, []string{`leader_jobs_omitted{target="default"} 3\n`, `loop="invoices".*verdict="failing"`})
	if n := strings.Count(page, "\nleader_job_state{"); n != 1000 {
		t.Errorf("%d jobs have metrics", n)
	}
	statements := strings.Join(pgtest.Statements(server, "leader-exporter-jobs"), "\n")
	if n := strings.Count(statements, "current_database"); n < 1 || n > 2 { // a slow machine may need a second one
		t.Errorf("%d readings for 6 requests or more, want 1", n)
	}
}

// The password command hangs from its second run on, which is that for the jobs.
func TestReadingOfJobsThatHangsHoldsUpNothing(t *testing.T) {
	db := pgtest.Database(t)
	execIn(t, db, shownJobsSQL)
	command := fmt.Sprintf("mkdir %s && echo secret || sleep 600", filepath.Join(t.TempDir(), "once"))
	e := startExporter(t, "--config.file="+string(newTestFile(t, fmt.Sprintf(
		`targets: [{name: a, dsn: %q, password_command: [sh, -c, %q]}]`, db.DSN, command))))
	e.awaitJobsProblem(t, "still reading")
	hold(t, db.DSN)
	e.awaitMetrics(t, []string{`leader_lock_held{.*} 1`})
	e.awaitBody(t, "/", " leads")
	e.awaitJobsProblem(t, "still reading")
}

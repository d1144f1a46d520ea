package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/schedule"
)

// failingJobSQL leaves only the failing job of shownJobsSQL.
const failingJobSQL = shownJobsSQL + "; DELETE FROM plexsphere_schedule WHERE name <> 'invoices';"

// The configuration is that of the deb package. Nobody asks for the page.
func TestExporterFindsTheJobsWhereALeaderIsOrWas(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{})
	shop, copied := pgtest.On(t, server), pgtest.On(t, server)
	execIn(t, shop, failingJobSQL)
	execIn(t, copied, failingJobSQL)
	file := "--config.file=" + string(newTestFile(t, fmt.Sprintf(
		`targets: [{name: a, dsn: %q, locks: [{election: "", databases: ["*"]}]}]`, server.DSN("postgres"))))
	e := startExporter(t, quickJobs, file)
	leader := shop.Connect(t)
	if _, err := leader.Exec(t.Context(), "SELECT pg_advisory_lock(1886156915, 1)"); err != nil {
		t.Fatal(err)
	}
	state := `leader_job_state{datname="` + shop.Name + `",election="",lock="background-leader",loop="invoices",` +
		`schemaname="public",target="a",verdict="%s"} 1`
	e.awaitMetrics(t, []string{
		fmt.Sprintf(state, "failing"), `leader_job_due_timestamp_seconds{.*} 1.5779232e\+09`,
		`leader_job_last_success_timestamp_seconds{.*} 1.5778368e\+09`, `leader_jobs_attempts_readable{.*} 1`,
	}, `leader_job.*`+copied.Name+`"`, "customer secret")
	wantJobs(t, exitOK, "(?s)invoices .* failing.*using the database "+shop.Name, file)
	wantJobs(t, exitFailed, "no table plexsphere_schedule", file, "--election=billing")

	if err := leader.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	e.awaitMetrics(t, nil, `leader_lock_held{.*} 1`)
	execIn(t, shop, "UPDATE plexsphere_schedule_attempts SET paused_until = '2200-01-01Z'")
	e.awaitMetrics(t, []string{fmt.Sprintf(state, "paused"), `leader_job_due_timestamp_seconds{.*} 7.2581184e\+09`},
		"verdict=.failing")
	execIn(t, copied, "DROP DATABASE "+shop.Name+" WITH (FORCE)")
	e.awaitMetrics(t, nil, "leader_job")
}

// The target's labels are those of the jobs' metrics, and the table in the schema twice has lost its key.
func TestEachSchemaHasItsOwnJobsAndProblems(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	in := func(schema string) string { return fmt.Sprintf("CREATE SCHEMA %s; SET search_path = %[1]s;", schema) }
	execIn(t, db, failingJobSQL+
		in("huge")+schedule.TableSQL+`; INSERT INTO plexsphere_schedule
			SELECT '1886156915/1', n, '@daily', 'UTC', now() FROM generate_series(0, 10000) AS n;`+
		in("old")+failingJobSQL+"DROP TABLE plexsphere_schedule_attempts;"+
		in("unused")+failingJobSQL+"UPDATE plexsphere_schedule SET last_due = now() + '1s';"+
		in("twice")+failingJobSQL+`ALTER TABLE plexsphere_schedule DROP CONSTRAINT plexsphere_schedule_pkey;
			INSERT INTO plexsphere_schedule TABLE plexsphere_schedule`)
	e := startExporter(t, "--config.file="+string(newTestFile(t, fmt.Sprintf(`targets: [{name: a, dsn: %q, labels:
  {deployment: prod, schema: s, state: s, loop: l, exported_loop: e, verdict: v, schemaname: n, election: own}}]`,
		db.DSN))))
	state := `leader_job_state{datname="` + db.Name + `",deployment="prod",election="own",exported_exported_loop="l",` +
		`exported_loop="e",exported_schemaname="n",exported_verdict="v",lock="background-leader",loop="invoices",` +
		`schema="s",schemaname="%s",state="s",target="a",verdict="%s"} 1`
	e.awaitMetrics(t, []string{
		fmt.Sprintf(state, "public", "failing"), fmt.Sprintf(state, "twice", "failing"), fmt.Sprintf(state, "old", "overdue"),
		`leader_jobs_readable{.*"huge".*} 0`, `leader_jobs_readable{.*"old".*} 1`,
		`leader_jobs_attempts_readable{.*"old".*} 0`, `leader_jobs_attempts_readable{.*"public".*} 1`,
		`leader_jobs_attempts_readable{.*"unused".*} 0`,
	})
	for _, text := range []string{
		"schema huge: read huge.plexsphere_schedule: it has more than 10000 rows",
		"schema old: there is no table plexsphere_schedule_attempts", "<small>schema twice</small>",
		"schema unused: the leader has not recorded its last run",
	} {
		e.awaitBody(t, "/", text)
	}
	pgtest.Eventually(t, patience, "one line for each problem", func() (bool, string) {
		return strings.Count(e.log.String(), `msg="cannot show`) == 3, e.log.String()
	})
}

// PgBouncer tells each client what the server said at its first login.
func TestJobsReturnAfterAFailoverBehindAPooler(t *testing.T) {
	t.Parallel()
	primary := pgtest.Cluster(t, pgserver.Options{})
	execIn(t, &pgtest.DB{Name: "postgres", Server: primary}, failingJobSQL)
	standby := pgtest.Standby(t, primary, pgserver.Options{})
	pooler, err := pgbouncer.Start(t.Context(), pgbouncer.Options{Server: standby})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = pooler.Close() })
	file := "--config.file=" + string(newTestFile(t, fmt.Sprintf(`targets: [{name: a, dsn: %q}]`, pooler.DSN("postgres"))))
	e := startExporter(t, file)
	e.awaitJobsProblem(t, "hot standby")
	wantJobs(t, exitOK, "warning: the server is a hot standby", file)
	wantJobs(t, exitFailed, "the server is a hot standby: connect to the primary", file, "pause", "invoices")
	if err := standby.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	e.awaitShownJobs(t, "", "a background-leader invoices failing")
	wantJobs(t, exitOK, `^NAME.*\ninvoices.*\n +last error.*\n$`, file)
}

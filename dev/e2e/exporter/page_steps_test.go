package exporter_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/schedule"
)

const oneJob = schedule.TableSQL + ";" + schedule.AttemptsSQL + `;
	INSERT INTO plexsphere_schedule VALUES ('1886156915/1', 'orders', '@daily', 'UTC', now() + interval '1 hour');`

func TestStatusPageIsGreenOnlyWhileItCanReadTheJobs(t *testing.T) {
	db := pgtest.Database(t)
	role := db.Name + "_exporter"
	execute(t, db, oneJob+"CREATE ROLE "+role+" LOGIN IN ROLE pg_read_all_stats")
	startReplica(t, db, "shop-1")

	const (
		unread  = "shop: cannot read the jobs | amber shop"
		healthy = "shop-api/shop-1 leads | green shop orders=good"
	)
	b := openPage(t, `{name: a, dsn: %q, labels: {deployment: shop}}`, strings.Replace(db.DSN, "postgres@", role+"@", 1))
	b.requirePage(t, "no-grants", unread)
	execute(t, db, b.command(t))
	b.requirePage(t, "granted", healthy)

	if _, err := db.Connect(t).Exec(t.Context(), "BEGIN; LOCK plexsphere_schedule"); err != nil {
		t.Fatal(err)
	}
	b.requirePage(t, "migration", unread)
}

// The exporter's file names the connection string by a relative path.
func TestStatusPageNamesTheJobThatRanInACrash(t *testing.T) {
	db := pgtest.Database(t)
	execute(t, db, oneJob+`UPDATE plexsphere_schedule SET next_due = now();
		INSERT INTO plexsphere_schedule_attempts (election, name, due, began, replica, term, error, error_at)
		SELECT election, name, next_due, now(), 'shop-1', 1, 'out of memory', now() FROM plexsphere_schedule`)

	serve := exec.Command(filepath.Join(rig.Commands(t), "leader-exporter"), "--config.file=targets.yml")
	serve.Dir = t.TempDir()
	for name, content := range map[string]string{"dsn": db.DSN, "targets.yml": "targets: [{name: a, dsn_file: dsn}]"} {
		if err := os.WriteFile(filepath.Join(serve.Dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	b := startBrowser(t)
	b.open(t, "http://"+rig.Serve(t, serve).Address+"/")
	b.requirePage(t, "crashed-job", "No leader | red orders=bad")
	b.awaitText(t, ".advice", "The job orders was running when shop-1 stopped")
	if out := b.runCommand(t); !strings.Contains(out, "out of memory") {
		t.Errorf("the command does not show the error:\n%s", out)
	}
}

func TestStatusPageKeepsTheFocusWhenTheServerGoesDown(t *testing.T) {
	db := pgtest.On(t, pgtest.Cluster(t, pgserver.Options{}))
	startReplica(t, db, "shop-1")
	b := openPage(t, `{name: a, dsn: %q}`, db.DSN)
	b.awaitText(t, ".good .holders", "Who held the lock")
	eval[bool](t, b, `(window.list = document.querySelector(".holders")).open = list.firstElementChild.focus() ?? true`)

	if err := db.Server.Stop(pgserver.Immediate); err != nil {
		t.Fatal(err)
	}
	b.awaitText(t, ".answer", "Unknown who leads")
	if !eval[bool](t, b, `list.isConnected && list.open && list.contains(document.activeElement)`) {
		t.Error("the list has closed, or has lost the focus")
	}
}

func TestOpenPageLoadsTheFilesOfAnUpgradedExporter(t *testing.T) {
	b := openPage(t, `{name: a, dsn: %q}`, pgtest.Database(t).DSN)
	const style = `document.querySelector("link[rel=stylesheet]")`
	current := eval[string](t, b, style+".href")
	eval[string](t, b, style+`.href = "static/status.css?v=earlier"`)

	pgtest.Eventually(t, patience, "the page has reloaded", func() (bool, string) {
		got, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](style+".href")) // fails during the reload
		return got == current, fmt.Sprint(got, err)
	})
}

// The exporter polls the database postgres, and may not connect to those of the replicas.
func TestStepForADatabaseWithoutConnectEndsTheAlarm(t *testing.T) {
	const offer = "jobs: none"
	server := pgtest.Cluster(t, pgserver.Options{})
	must(t, server.Exec(t.Context(), "postgres", "CREATE ROLE monitor LOGIN IN ROLE pg_read_all_stats"))
	b := startBrowser(t)

	for _, name := range []string{"with_jobs", "without_jobs"} {
		must(t, server.Exec(t.Context(), "postgres", "CREATE DATABASE "+name))
		revoke := "REVOKE CONNECT ON DATABASE " + name + " FROM PUBLIC, monitor"
		must(t, server.Exec(t.Context(), name, revoke))
		db := &pgtest.DB{Name: name, DSN: server.DSN(name), Server: server}
		startReplica(t, db, "api-1")
		if name == "with_jobs" {
			storeJobs(t, db)
		}

		e := startExporter(t, "--poll.interval=100ms", "--config.file="+newFile(t, fmt.Sprintf(
			`targets: [{name: a, dsn: %q, locks: [{election: "", databases: [%s]}]}]`,
			strings.Replace(server.DSN("postgres"), "postgres@", "monitor@", 1), name)))
		b.open(t, e.url+"/")
		b.awaitText(t, ".lock.unsure .advice", "GRANT CONNECT")
		b.awaitText(t, ".lock.unsure .advice", offer)
		grants := eval[[]string](t, b, `[...document.querySelectorAll(".advice code")].map((code) => code.innerText)`)

		if name == "with_jobs" {
			must(t, server.Exec(t.Context(), name, strings.Join(grants, "")))
			b.awaitText(t, ".lock .jobs", "1 failing")

			// The exporter has seen jobs, so it must not offer to stop watching them.
			for _, lost := range [][2]string{
				{"REVOKE SELECT ON plexsphere_schedule FROM monitor", "GRANT SELECT"}, {revoke, "GRANT CONNECT"},
			} {
				must(t, server.Exec(t.Context(), name, lost[0]))
				b.awaitText(t, ".lock.unsure .advice", lost[1])
				if step := eval[string](t, b, `document.querySelector(".advice").innerText`); strings.Contains(step, offer) {
					t.Errorf("after %s, the step is %q", lost[0], step)
				}
			}
			continue
		}

		must(t, server.Exec(t.Context(), name, grants[0]))
		b.awaitText(t, ".lock.good .answer", "api-1 leads")

		// The database was last seen without tables of jobs.
		must(t, server.Exec(t.Context(), name, revoke))
		b.awaitText(t, ".lock.good", "may not connect")
	}
}

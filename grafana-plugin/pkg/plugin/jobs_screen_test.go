package plugin_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/grafana/grafana-plugin-sdk-go/backend"
	"github.com/grafana/grafana-plugin-sdk-go/data"
)

// databaseWithJobs returns a new database that has a job in each state but running.
func databaseWithJobs(t *testing.T) string {
	t.Helper()
	database := newDatabase(t)
	mustRun(t, database, scheduleSQL(t, "table.go", "TableSQL")+";"+scheduleSQL(t, "attempt.go", "AttemptsSQL")+`;
		INSERT INTO plexsphere_schedule (election, name, spec, zone, next_due)
		SELECT '1886156915/1', name, '@hourly', 'UTC', now() + hours * interval '1 hour'
		FROM (VALUES ('007', 1), ('invoices', -1), ('crash', -1), ('late', -1), ('mail', -1)) AS job (name, hours);
		INSERT INTO plexsphere_schedule_attempts (election, name, due, began, ended, replica, failures, error, error_at)
		VALUES ('1886156915/1', 'invoices', now() - interval '1 hour', now() - interval '2 s', now(), 'a', 3, 'no', now());
		INSERT INTO plexsphere_schedule_attempts (election, name, due, began, term)
		VALUES ('1886156915/1', 'crash', now() - interval '1 hour', now(), 1);
		INSERT INTO plexsphere_schedule_attempts (election, name, paused_until)
		VALUES ('1886156915/1', 'mail', now() + interval '1 day')`)
	return database
}

// scheduleSQL returns a constant of package schedule, which this module cannot import.
func scheduleSQL(t *testing.T, file, name string) string {
	t.Helper()
	source, err := os.ReadFile("../../../schedule/" + file)
	found := regexp.MustCompile("const " + name + " = `([^`]+)`").FindSubmatch(source)
	if found == nil {
		t.Fatalf("no constant %s in %s: %v", name, file, err)
	}
	return string(found[1])
}

func mustRun(t *testing.T, database, sql string) {
	t.Helper()
	if out, err := psql(database, sql); err != nil {
		t.Fatal(err, out)
	}
}

func TestDashboardShowsJobsBesideAHealthyLeader(t *testing.T) {
	t.Parallel()
	database := databaseWithJobs(t)
	p := startExporter(t, dsn(database), "127.0.0.1:0")
	refresh := openDashboard(t, p.url, database)
	const want = "invoices: failing (red),crash: interrupted (red),late: overdue (red),mail: paused (orange)," +
		"007: ok (green)"
	eventually(t, func() (bool, any) {
		shown := refresh()
		return shown["Jobs"] == want, shown
	})
	acquireLock(t, database, "api/a") // only now, because a holder that stays silent soon no longer leads
	eventually(t, func() (bool, any) {
		shown := refresh()
		return shown["Leader"] == "a (green)" && shown["Jobs"] == want, shown
	})

	d := instance(t, backend.DataSourceInstanceSettings{URL: p.url})
	var frame *data.Frame
	eventually(t, func() (bool, any) {
		frame = ask(t, d, "jobs", `{"targets": ["default"], "locks": ["background-leader"]}`, recent()).Frames[0]
		return frame.Rows() == 5, frame.Meta.Notices
	})
	for field, want := range map[string]any{
		"name": "invoices", "target": "default", "datname": database, "lock": "background-leader", "key": "1886156915/1",
		"spec": "@hourly", "zone": "UTC", "failures": int64(3), "replica": "a", "last_attempt_seconds": 2.0,
	} {
		if got := cell(t, frame, field, 0); got != want {
			t.Errorf("%s is %v; want %v", field, got, want)
		}
	}
	for _, name := range []string{"next_due", "last_attempt_at", "last_error_at"} {
		if field, _ := frame.FieldByName(name); field.NilAt(0) {
			t.Errorf("%s is empty", name)
		}
	}
}

func TestDashboardShowsAHungJobInRed(t *testing.T) {
	t.Parallel()
	database := databaseWithJobs(t)
	mustRun(t, database, `DELETE FROM plexsphere_schedule WHERE name <> 'crash';
		UPDATE plexsphere_schedule SET next_due = now() - interval '3 days';
		UPDATE plexsphere_schedule_attempts SET due = now() - interval '3 days', began = now() - interval '3 days'`)
	lead(t, database, "shop/a") // in the term of that attempt
	awaitLead(t, database)
	p := startExporter(t, dsn(database), "127.0.0.1:0")
	refresh, d := openDashboard(t, p.url, database), instance(t, backend.DataSourceInstanceSettings{URL: p.url})
	eventually(t, func() (bool, any) {
		shown := refresh()
		return shown["Jobs"] == "crash: overdue (red)", shown
	})
	frame := ask(t, d, "jobs", `{}`, recent()).Frames[0]
	running, schema := cell(t, frame, "running", 0), cell(t, frame, "schema", 0)
	if running != true || schema != "public" {
		t.Errorf("running is %v, and the schema %q", running, schema)
	}
}

func TestNoticeNamesTheGrantThatShowsJobs(t *testing.T) {
	t.Parallel()
	database := databaseWithJobs(t)
	role := database + "_monitor"
	mustRun(t, database, "CREATE ROLE "+role+" LOGIN")
	// Each call starts a new exporter, because one that is running reads the tables only rarely.
	awaitJobs := func(is func(*data.Frame) bool) (frame *data.Frame) {
		t.Helper()
		p := startExporter(t, strings.Replace(dsn(database), "postgres@", role+"@", 1), "127.0.0.1:0")
		d := instance(t, backend.DataSourceInstanceSettings{URL: p.url})
		eventually(t, func() (bool, any) {
			answer := ask(t, d, "jobs", `{}`, recent())
			if answer.Error != nil {
				return false, answer.Error
			}
			frame = answer.Frames[0]
			return is(frame), frame.Meta.Notices
		})
		return frame
	}

	denied := awaitJobs(func(f *data.Frame) bool {
		return f.Rows() == 0 && len(f.Meta.Notices) == 1 && strings.Contains(f.Meta.Notices[0].Text, "run: GRANT")
	})
	_, grant, _ := strings.Cut(denied.Meta.Notices[0].Text, "run: ")
	mustRun(t, database, grant)
	awaitJobs(func(f *data.Frame) bool { return f.Rows() == 5 && len(f.Meta.Notices) == 0 })
}

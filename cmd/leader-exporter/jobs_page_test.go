package main

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/exporter/web"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/schedule"
)

// shownJobsSQL stores a healthy, a failing and a paused job of the default election, and an overdue job of another.
const shownJobsSQL = schedule.TableSQL + ";" + schedule.AttemptsSQL + `;
	INSERT INTO plexsphere_schedule (election, name, spec, zone, next_due, last_success) VALUES
		('1886156915/1', 'backup', '@daily', 'UTC', now() + interval '1 day', NULL),
		('1886156915/1', 'invoices', '0 3 * * *', 'Europe/Berlin', '2020-01-02Z', '2020-01-01Z'),
		('1886156915/1', 'cleanup', '@daily', 'UTC', '2020-01-02Z', NULL),
		('42', 'report', '@daily', 'UTC', '2020-01-02Z', NULL);
	INSERT INTO plexsphere_schedule_attempts (election, name, due, began, ended, replica, failures, error, error_at)
		VALUES ('1886156915/1', 'invoices', '2020-01-02Z', '2020-01-02 00:01Z', '2020-01-02 00:01:02.5Z', 'api-1', 4,
			'customer secret', '2020-01-02 00:01:02.5Z');
	INSERT INTO plexsphere_schedule_attempts (election, name, paused_until)
		VALUES ('1886156915/1', 'cleanup', '2200-01-01Z');
	UPDATE plexsphere_schedule_attempts SET began = now() - interval '2.5s', ended = now() WHERE name = 'invoices'`

func execIn(t *testing.T, db *pgtest.DB, sql string) {
	t.Helper()
	if err := db.Server.Exec(t.Context(), db.Name, sql); err != nil {
		t.Fatal(err)
	}
}

// shownJobs returns the response of /api/v1/jobs, and its jobs as "target lock name state".
func (e *exporter) shownJobs(t *testing.T, query string) (response web.JobsResponse, lines []string) {
	t.Helper()
	body, err := get(t.Context(), e.url+"/api/v1/jobs?"+query)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(body), &response); err != nil {
		t.Fatal(err)
	}
	for _, j := range response.Jobs {
		lines = append(lines, fmt.Sprint(j.Target, " ", j.Lock, " ", j.Name, " ", j.State))
	}
	return response, lines
}

func (e *exporter) awaitShownJobs(t *testing.T, query string, want ...string) {
	t.Helper()
	pgtest.Eventually(t, patience, "the jobs of ?"+query, func() (bool, string) {
		response, got := e.shownJobs(t, query)
		diff := cmp.Diff(want, got)
		return diff == "" && len(response.Problems) == 0, fmt.Sprint(diff, response.Problems)
	})
}

func (e *exporter) awaitMatch(t *testing.T, path, pattern string) {
	t.Helper()
	pgtest.Eventually(t, patience, pattern, func() (bool, string) {
		body, _ := get(t.Context(), e.url+path)
		return regexp.MustCompile(pattern).MatchString(body), body
	})
}

func TestAPIListsJobsProblemsFirst(t *testing.T) {
	t.Parallel()
	a, b, empty := pgtest.Database(t), pgtest.Database(t), pgtest.Database(t)
	execIn(t, a, shownJobsSQL)
	execIn(t, b, shownJobsSQL+"; DELETE FROM plexsphere_schedule WHERE name <> 'invoices'")
	e := startExporter(t, "--config.file="+string(newTestFile(t, fmt.Sprintf(
		`targets: [{name: a, dsn: %q}, {name: b, dsn: %q}, {name: empty, dsn: %q}]`, a.DSN, b.DSN, empty.DSN))))
	const (
		failing, other = "a background-leader invoices failing", "b background-leader invoices failing"
		paused, ok     = "a background-leader cleanup paused", "a background-leader backup ok"
	)
	e.awaitShownJobs(t, "", failing, other, "a  report overdue", paused, ok)
	e.awaitShownJobs(t, "target=a&lock=background-leader", failing, paused, ok)
	e.awaitShownJobs(t, "datname="+b.Name, other)
	e.awaitShownJobs(t, "lock=other")
	e.awaitBody(t, "/api/v1/jobs?target=empty", `{"jobs":[],"problems":[]}`)
	execIn(t, b, "UPDATE plexsphere_schedule_attempts SET began = '2020-01-02 00:01Z', ended = error_at")
	e.awaitBody(t, "/api/v1/jobs?target=b", `{"jobs":[{"target":"b","datname":"`+b.Name+`","schema":"public",`+
		`"lock":"background-leader","key":"1886156915/1","name":"invoices","spec":"0 3 * * *","zone":"Europe/Berlin",`+
		`"state":"overdue",`+
		`"running":false,"failures":4,"next_due":"2020-01-02T00:00:00Z","last_success":"2020-01-01T00:00:00Z",`+
		`"last_error_at":"2020-01-02T00:01:02.5Z","last_attempt_at":"2020-01-02T00:01:00Z","last_attempt_seconds":2.5,`+
		`"replica":"api-1"}],"problems":[]}`)

	execIn(t, b, "UPDATE plexsphere_schedule SET next_due = now() + interval '12 hours'")
	e.awaitShownJobs(t, "target=b", strings.Replace(other, "failing", "ok", 1))
}

// Programs keep the state ok. The page puts a late job before healthy ones. Only its own jobs stand below a service.
func TestJobThatWaitsIsLateForPeople(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	execIn(t, db, schedule.TableSQL+";"+schedule.AttemptsSQL+`; INSERT INTO plexsphere_schedule VALUES
		('1886156915/1', 'backup', '@daily', 'UTC', now() + interval '1 hour'),
		('1886156915/1', 'sync', '@daily', 'UTC', now() - interval '3 minutes'),
		('42', 'unwatched', '@daily', 'UTC', now() + interval '1 hour')`)
	file := "--config.file=" + string(newTestFile(t,
		fmt.Sprintf(`targets: [{name: a, dsn: %q, labels: {deployment: "shop/<i>"}}]`, db.DSN)))
	startReplica(t, db, "", "api-1")
	e := startExporter(t, file)

	e.awaitMatch(t, "/", `(?s)<title>shop/&lt;i&gt;: 1 job is late<.*"lock good late".*Jobs: 1 late, 1 ok.*`+
		`<tr class="unsure">.*sync.*<strong>late<.*<tr class="good">.*backup.*<strong>ok<.*`+
		`<p class="name">Database.*<tr class="neutral">.*unwatched`)
	wantJobs(t, exitOK, `\nbackup +\S+ +ok .*\nsync +\S+ +late .*\n  it is due, but no replica runs it`, file)

	wantJobs(t, exitOK, `"name":"sync"[^}]*"state":"ok"`, file, "--output=json")
	e.awaitMatch(t, "/api/v1/jobs", `"name":"sync"[^}]*"state":"ok"`)
	e.awaitMetrics(t, []string{`leader_job_state{.*loop="sync".*verdict="ok"} 1`}, `"late"`)
}

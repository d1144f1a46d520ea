package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/schedule"
)

// The specs of the job invoices. It runs only when a test says so, or once it has been moved into the past.
const (
	rarely = "@every 788400h"
	often  = "@every 1m"
)

type jobFunc = func(ctx context.Context, due time.Time) error

func succeeds(context.Context, time.Time) error { return nil }
func fails(context.Context, time.Time) error    { return errors.New("customer secret") }

func blocks(ctx context.Context, _ time.Time) error {
	<-ctx.Done()
	return ctx.Err()
}

// newReplica returns a replica that has the job invoices, unless work is nil.
func newReplica(pool *pgxpool.Pool, spec string, work jobFunc) *background.Runner {
	bg, err := background.New(background.Config{
		Pool: pool, Name: "api-1", CheckInterval: 2 * time.Second, Drain: time.Millisecond,
		Registerer: prometheus.NewRegistry(), Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		panic(err)
	}
	if work != nil {
		bg.Cron("invoices", spec, work)
	}
	return bg
}

// crashingReplica is a program whose job ends its process. Its argument is the connection string.
func crashingReplica() {
	pool, err := pgxpool.New(context.Background(), os.Args[1])
	if err == nil {
		err = newReplica(pool, rarely, func(context.Context, time.Time) error { os.Exit(9); return nil }).
			Run(context.Background())
	}
	log.Fatal(err)
}

// service is a database with its replicas.
type service struct {
	*testing.T
	db *pgtest.DB
}

func (s service) start(spec string, work jobFunc) (stop func()) {
	bg := newReplica(s.db.Pool(s), spec, work)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := bg.Run(ctx); err != nil {
			s.Error(err)
		}
	})
	stop = func() { cancel(); running.Wait() }
	s.Cleanup(stop)
	return stop
}

// await waits until the job's rows meet the condition.
func (s service) await(condition string) {
	conn := s.db.Connect(s)
	pgtest.Eventually(s, patience, condition, func() (holds bool, _ string) {
		err := conn.QueryRow(s.Context(), "SELECT "+condition+
			" FROM plexsphere_schedule LEFT JOIN plexsphere_schedule_attempts USING (election, name)").Scan(&holds)
		return holds, fmt.Sprint(err)
	})
}

// runOnce makes the job due as soon as it is stored.
func (s service) runOnce() {
	s.await("true")
	if err := schedule.RunNow(s.Context(), s.db.Connect(s), schedule.Ref{Name: "invoices"}); err != nil &&
		!errors.Is(err, schedule.ErrRunning) {
		s.Fatal(err)
	}
}

// pass moves the stored times back.
func (s service) pass(d string) {
	execIn(s.T, s.db, strings.ReplaceAll(`
		UPDATE plexsphere_schedule SET next_due = next_due AGO, last_due = last_due AGO, last_success = last_success AGO;
		UPDATE plexsphere_schedule_attempts SET due = due AGO, began = began AGO, ended = ended AGO, error_at = error_at AGO`,
		"AGO", "- interval '"+d+"'"))
}

// runs waits for the call of the job's function. Until then, the job starts anew if its due time moves.
func (s service) runs(spec, length string) {
	var isCalled atomic.Bool
	s.start(spec, func(ctx context.Context, due time.Time) error { isCalled.Store(true); return blocks(ctx, due) })
	s.runOnce()
	pgtest.Eventually(s, patience, "the job runs", func() (bool, string) { return isCalled.Load(), "" })
	s.pass(length)
}

func (s service) crashes() {
	for attempt := range 3 {
		replica := exec.CommandContext(s.Context(), "crashing-replica", s.db.DSN)
		if err := replica.Start(); err != nil {
			s.Fatal(err)
		}
		if attempt == 0 {
			s.runOnce()
		}
		if err := replica.Wait(); replica.ProcessState.ExitCode() != 9 {
			s.Fatal(err)
		}
	}
	s.pass("1h")
	s.start("", nil)
}

func (s service) isPaused() {
	s.start(rarely, fails)
	s.runOnce()
	s.await("failures > 0")
	if _, err := schedule.Pause(s.Context(), s.db.Connect(s), schedule.Ref{Name: "invoices"}, time.Hour); err != nil {
		s.Fatal(err)
	}
	s.await("ended IS NOT NULL")
	s.pass("1h")
}

// isDropped lets a replica without the job follow one on which it has failed.
func (s service) isDropped() {
	stop := s.start(rarely, fails)
	s.runOnce()
	s.await("failures > 0")
	stop()
	s.start("", nil)
	s.pass("76m") // the stop may have cut an attempt short
}

func (s service) isOnlyOnAStandby() {
	stop := s.start(often, succeeds)
	s.await("true")
	stop()
	s.start("", nil)
	s.await("EXISTS (SELECT FROM pg_locks JOIN pg_database d ON d.oid = database " +
		"WHERE datname = current_database() AND classid = 1886156915)")
	s.start(often, succeeds)
	s.pass("76m")
}

func TestPageCommandAPIAndMetricsHaveOneVerdict(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		cause        func(service)
		state, color string
		running      string // a pattern for that field
	}{
		"healthy": {func(s service) {
			s.start(rarely, succeeds)
			s.runOnce()
			s.await("last_success IS NOT NULL")
		}, "ok", "good", "false"},
		"healthy long run": {func(s service) { s.runs(rarely, "3h") }, "running", "unsure", "true"},
		"hanging again after a rollout": {func(s service) {
			s.runs(often, "3h")
			execIn(s.T, s.db, "UPDATE plexsphere_schedule_attempts SET began = now()")
		}, "running", "unsure", "true"},
		"hanging in a retry": {func(s service) {
			s.runs(often, "17m")
			execIn(s.T, s.db, "UPDATE plexsphere_schedule_attempts SET failures = 1, error_at = began")
		}, "failing", "bad", "true"},
		"failing":               {func(s service) { s.start(rarely, fails); s.runOnce() }, "failing", "bad", `\w+`},
		"hanging":               {func(s service) { s.runs(often, "17m") }, "overdue", "bad", "true"},
		"crashing":              {service.crashes, "failing", "bad", "false"},
		"paused":                {service.isPaused, "paused", "unsure", "false"},
		"removed from the code": {service.isDropped, "overdue", "bad", "false"},
		"missing on the leader": {service.isOnlyOnAStandby, "overdue", "bad", "false"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := pgtest.Database(t)
			row.cause(service{t, db})
			file := "--config.file=" + string(newTestFile(t, fmt.Sprintf(`targets: [{name: a, dsn: %q}]`, db.DSN)))
			e := startExporter(t, file)
			metrics := e.awaitMetrics(t, []string{
				`leader_lock_led{.*} 1`, `leader_job_state{.*loop="invoices".*verdict="` + row.state + `"} 1`,
			}, "secret")
			if n := strings.Count(metrics, "\nleader_job_state{"); n != 1 {
				t.Errorf("the job has %d states", n)
			}
			fields := `"state":"` + row.state + `","running":` + row.running
			e.awaitMatch(t, "/api/v1/jobs", fields)
			wantJobs(t, exitOK, fields, file, "--output=json")
			wantJobs(t, exitOK, `\ninvoices +background-leader +`+row.state, file)
			wantCheck(t, exitOK, "held", file)

			title, card := "api-1 leads</title>", `good" .*api-1 leads.*</h2>\s*<div class="jobs">`
			if row.color == "bad" {
				title = ">1 job has a problem</title>"
				card = `good troubled" .*api-1 leads.*</h2>\s*<p class="trouble">1 job has a problem.*Next step:.*invoices`
			}
			e.awaitMatch(t, "/", `(?s)`+title+`.*`+card+`.*<tr class="`+row.color+`">.*<strong>`+row.state+`</strong>`)
			if name == "hanging" || name == "hanging in a retry" {
				const repair = "if it hangs outside the database, restart the replica api-1"
				wantJobs(t, exitOK, repair, file)
				wantJobs(t, exitFailed, repair, file, "run", "invoices")
				wantJobs(t, exitOK, `paused until .*\n.*`+repair, file, "pause", "invoices")
				wantJobs(t, exitOK, `paused until .*\n.*`+repair, file)
			}
		})
	}
}

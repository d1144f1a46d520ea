package schedule_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/schedule"
)

// storedJobs is a database with rows of jobs, and no replica.
type storedJobs struct {
	*pgtest.DB
	t   *testing.T
	ref schedule.Ref // of the job invoices
}

// newStoredJobs stores the jobs invoices and other. They run every 1000 days, and have three due times behind them.
func newStoredJobs(t *testing.T, withAttempts bool) storedJobs {
	t.Helper()
	s := storedJobs{DB: database(t), t: t, ref: schedule.Ref{Name: "invoices"}}
	addDue(t, s.DB, "@every 24000h", "invoices", "other")
	s.exec(`UPDATE plexsphere_schedule
		SET next_due = to_timestamp((floor(extract(epoch FROM now()) / 86400000) - 2) * 86400000)`)
	if withAttempts {
		s.exec(schedule.AttemptsSQL)
	}
	return s
}

func (s storedJobs) exec(sql string) {
	s.t.Helper()
	execute(s.t, s.DB, sql)
}

// hold runs SQL in a session that lasts until release is called.
func (s storedJobs) hold(sql string) (release func()) {
	s.t.Helper()
	conn := s.Connect(s.t)
	if _, err := conn.Exec(s.t.Context(), sql); err != nil {
		s.t.Fatal(err)
	}
	return func() { _, _ = conn.Exec(s.t.Context(), "ROLLBACK; SELECT pg_advisory_unlock_all()") }
}

// want fails the test unless the query returns true.
func (s storedJobs) want(query string, args ...any) {
	s.t.Helper()
	var holds bool
	conn := s.Connect(s.t)
	defer conn.Close(s.t.Context())
	if err := conn.QueryRow(s.t.Context(), query, args...).Scan(&holds); err != nil || !holds {
		s.t.Errorf("not true: %s: %v", query, err)
	}
}

// do runs an operation on the job. Its error must contain problem, or be nil if that is empty.
func (s storedJobs) do(db schedule.DB, verb, problem string) error {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), maxWait)
	defer cancel()
	var err error
	switch verb {
	case "run":
		err = schedule.RunNow(ctx, db, s.ref)
	case "skip":
		_, err = schedule.Skip(ctx, db, s.ref)
	case "pause":
		_, err = schedule.Pause(ctx, db, s.ref, time.Hour)
	case "resume":
		err = schedule.Resume(ctx, db, s.ref)
	case "remove":
		err = schedule.Remove(ctx, db, s.ref)
	}
	if (err == nil) != (problem == "") || err != nil && !strings.Contains(err.Error(), problem) {
		s.t.Fatalf("%s: got the error %v, want %q", verb, err, problem)
	}
	return err
}

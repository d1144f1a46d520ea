package schedule_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

const (
	runLine     = "INFO background job has run loop=invoices"
	commandLine = "INFO background job has received a command loop=invoices"
)

func (r *replica) awaitLines(t *testing.T, text string, want int) []string {
	t.Helper()
	r.awaitThat(t, fmt.Sprint(want, " lines with ", text), func() bool { return len(r.logs.With(text)) == want })
	return r.logs.With(text)
}

// S21: A successful run logs one line, and a failed one none. The line tells an extra run from a regular one.
func TestEachSuccessfulRunLogsOneLine(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"NewTx", "New"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			db := database(t)
			addDue(t, db, "@yearly", "invoices")
			execute(t, db, "UPDATE plexsphere_schedule SET next_due = '2020-01-01 00:00Z'")
			pool := db.Pool(t)

			var calls atomic.Int64
			failOnce := func(context.Context, time.Time) error {
				if calls.Add(1) == 1 {
					return errors.New("no tax rate")
				}
				return nil
			}
			work := map[string]any{
				"New":   failOnce,
				"NewTx": func(ctx context.Context, _ pgx.Tx, due time.Time) error { return failOnce(ctx, due) },
			}[kind]
			r := newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: time.Second}, pool, "@yearly").run(t, work)

			r.awaitLines(t, runLine+" due=2020-01-01 00:00:00 +0000 UTC took=", 1)
			r.awaitThat(t, "the command is accepted", func() bool {
				return schedule.RunNow(t.Context(), pool, schedule.Ref{Name: "invoices"}) == nil
			})
			r.awaitLines(t, "extra=true", 1)

			// The manual's SQL leaves no command, and the last one is long ago.
			execute(t, db, `UPDATE plexsphere_schedule_attempts SET commanded_at = NULL;
				UPDATE plexsphere_schedule SET next_due = date_trunc('second', now()) + interval '1 microsecond'`)
			r.awaitLines(t, "extra=true", 2)

			if lines := r.awaitLines(t, runLine, 3); !strings.HasSuffix(lines[0], "extra=false") {
				t.Errorf("the regular run has logged %s", lines[0])
			}
		})
	}
}

// S21: Each command logs one line, whether or not the job is due. The next leader does not repeat it.
func TestEachCommandLogsOneLine(t *testing.T) {
	t.Parallel()
	db := database(t)
	pool, job := db.Pool(t), schedule.Ref{Name: "invoices"}
	start := func() *replica {
		config := leader.Config{Pool: pool, CheckInterval: 2 * time.Second}
		return newReplicaWith(t, config, pool, "@yearly").run(t, insertRun)
	}
	r := start()

	r.awaitThat(t, "the job is paused", func() bool {
		_, err := schedule.Pause(t.Context(), pool, job, time.Hour)
		return err == nil
	})
	r.awaitLines(t, commandLine, 1)

	execute(t, db, "UPDATE plexsphere_schedule SET next_due = now()")
	r.awaitLog(t, "background job is paused")
	r.stop()
	r.awaitLines(t, commandLine, 1)

	r = start()
	r.awaitLog(t, "background job is paused")
	r.awaitLines(t, commandLine, 0)

	if err := schedule.Resume(t.Context(), pool, job); err != nil {
		t.Fatal(err)
	}
	r.awaitLines(t, runLine, 1)
	r.awaitLines(t, commandLine, 1)
}

// S21: A search for a job and a due time finds each attempt that has failed.
func TestWarningsOfARunNameItsDueTime(t *testing.T) {
	t.Parallel()
	db := database(t)
	addDue(t, db, "@yearly", "invoices")
	execute(t, db, "UPDATE plexsphere_schedule SET next_due = '2020-01-01 00:00Z'")
	r := newReplica(t, db.Pool(t), "", "@yearly")
	r.Timeout = time.Second

	var err error
	if r.Location, err = time.LoadLocation("Asia/Tokyo"); err != nil {
		t.Fatal(err)
	}

	var calls atomic.Int64
	hanging, answer := context.WithCancel(t.Context())
	defer answer()
	r.run(t, func(context.Context, pgx.Tx, time.Time) error {
		if calls.Add(1) == 1 {
			panic("no tax rate")
		}
		<-hanging.Done()
		return nil
	})
	r.awaitLog(t, "is rolled back")
	answer()

	for _, message := range []string{"tick panicked", "is rolled back", "tick failed", "missed due times", "has run"} {
		r.awaitLog(t, message)
		for _, line := range r.logs.With(message) {
			if !strings.Contains(line, " loop=invoices due=2020-01-01 09:00:00 +0900 JST") {
				t.Errorf("no due time follows the name in %s", line)
			}
		}
	}
}

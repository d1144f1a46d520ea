package schedule_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
)

// S14: Interrupted jobs take turns. An attempt whose due time has run since without a record is forgotten.
func TestInterruptedJobsRunOneAtATime(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "a", "b", "c", "settled")
	execute(t, db, `INSERT INTO plexsphere_schedule_attempts
		(election, name, due, began, failures, interruptions, error_at)
		SELECT election, name, next_due, now(), 0, 0, NULL FROM plexsphere_schedule WHERE name <> 'settled'
		UNION SELECT election, name, next_due - interval '1 day', now(), 7, 7, now()
		FROM plexsphere_schedule WHERE name = 'settled';
		UPDATE plexsphere_schedule SET last_due = next_due - interval '1 day' WHERE name = 'settled'`)
	awaitJob(t, db, "a", inState(jobtable.Interrupted))
	awaitJob(t, db, "settled", func(j jobtable.Job) bool { return j.State == jobtable.OK && j.Failures == 0 })
	r := newReplica(t, db.Pool(t), "", "@yearly")
	var running atomic.Int32
	settled := make(chan struct{})
	alone := func(context.Context, time.Time) error {
		defer running.Add(-1)
		if running.Add(1) > 1 {
			t.Error("two interrupted jobs run together")
		}
		<-settled
		time.Sleep(50 * time.Millisecond)
		return nil
	}
	r.start(t, r.job(t, "a", alone), r.job(t, "b", alone), r.job(t, "c", alone),
		r.job(t, "settled", func(context.Context, time.Time) error { close(settled); return nil }))
	await(t, db, `SELECT count(*) = 4 FROM plexsphere_schedule_attempts
		WHERE ended IS NOT NULL AND failures + interruptions = 0`)
	if warnings := r.logs.With(keepsBeingInterrupted); len(warnings) > 0 {
		t.Errorf("%q", warnings)
	}
}

// S14: An interrupted job that runs for long does not keep the other interrupted ones waiting.
func TestInterruptedJobPassesItsTurnOn(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "a", "b")
	execute(t, db, `INSERT INTO plexsphere_schedule_attempts (election, name, due, began)
		SELECT election, name, next_due, now() FROM plexsphere_schedule`)
	r := newReplica(t, db.Pool(t), "", "@yearly")
	var running atomic.Int32
	work := func(context.Context, time.Time) error { running.Add(1); <-t.Context().Done(); return nil }
	r.start(t, r.job(t, "a", work), r.job(t, "b", work))
	r.awaitThat(t, "both jobs run", func() bool { return running.Load() == 2 })
}

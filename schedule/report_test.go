package schedule_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

// hang is a job that neither fails nor succeeds.
func hang(ctx context.Context, _ time.Time) error { <-ctx.Done(); return ctx.Err() }

func (r *replica) awaitFailures(t *testing.T, job string, want float64) {
	t.Helper()
	r.awaitThat(t, "the failures of "+job, func() bool { return r.metric("consecutive_failures", job) == want })
}

// S17: A new leader reports the stored failures of a job that is failing, and a former leader reports none.
func TestNewLeaderReportsStoredFailures(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "failing", "skipped", "paused", "crashing", "interrupted")
	execute(t, db, `INSERT INTO plexsphere_schedule_attempts
		(election, name, due, began, ended, failures, interruptions, error_at, paused_until)
		SELECT election, name, next_due, now() - interval '2h', b, c, d, e, f FROM plexsphere_schedule JOIN (VALUES
			('failing', now(), 7, 0, now(), NULL), ('skipped', now(), 7, 0, now() - interval '1 day', NULL),
			('paused', now(), 7, 0, now(), now() + interval '1h'), ('crashing', NULL, 0, 1, NULL, NULL),
			('interrupted', NULL, 0, 0, NULL, NULL)) AS v (a, b, c, d, e, f) ON a = name`)
	pool := db.Pool(t)
	r := newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: 2 * time.Second}, pool, "@yearly")
	r.start(t, r.job(t, "failing", hang), r.job(t, "skipped", hang), r.job(t, "paused", hang),
		r.job(t, "crashing", hang), r.job(t, "interrupted", hang))
	defer func() { _ = r.elector.StepDown(t.Context(), time.Hour) }() // so that the drain has nothing to wait for
	r.awaitLog(t, "background job is paused")
	awaitJob(t, db, "skipped", inState(jobtable.Running))
	for job, want := range map[string]float64{"failing": 7, "skipped": 0, "paused": 0, "crashing": 1, "interrupted": 0} {
		r.awaitFailures(t, job, want)
	}
	if err := schedule.Resume(t.Context(), pool, schedule.Ref{Name: "paused"}); err != nil {
		t.Fatal(err)
	}
	r.awaitFailures(t, "paused", 7)
	_ = r.elector.StepDown(t.Context(), time.Hour)
	if failures := r.metric("consecutive_failures", "failing"); failures != 0 {
		t.Errorf("a standby reports %v failures", failures)
	}
}

// S17: Two elections of one process have a job of the same name. The healthy one does not hide the one that fails.
func TestJobsOfOneNameDoNotHideEachOther(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "invoices")
	broken, healthy := newReplica(t, db.Pool(t), "", "@yearly"), newReplica(t, db.Pool(t), "other", "@every 20ms")
	healthy.Registerer = broken.registry
	broken.run(t, func(context.Context, time.Time) error { return errors.New("broken") }).awaitLog(t, "tick failed")
	before := float64(time.Now().UnixMicro()) / 1e6
	healthy.run(t, insertRun)
	await(t, db, "SELECT count(*) > 2 FROM runs")
	healthy.awaitThat(t, "the gauges show the broken job", func() bool {
		due := broken.metric("due_timestamp_seconds", "invoices")
		return due > 0 && due < before && broken.metric("consecutive_failures", "invoices") > 0
	})
}

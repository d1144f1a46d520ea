package schedule_test

import (
	"context"
	"testing"
	"time"

	"github.com/robfig/cron/v3"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/schedule"
)

const oldKey = 42

// S11: A service moves its job from robfig/cron under its own lock, rolls back as the manual says, and moves again. Due
// times pass while the new replica is a standby.
func TestMovedJobRepeatsNoRun(t *testing.T) {
	t.Parallel()
	db := database(t)

	for range 2 {
		stopOld := startOwnScheduler(t, db)
		moved := newReplicaUnderOldKey(t, db).run(t, insertRun)
		awaitTwoMoreRuns(t, db)
		stopOld()
		requireTakeoverWithoutRepeat(t, db, moved)

		moved.stop()
		if err := schedule.Remove(t.Context(), db.Connect(t), schedule.Ref{Name: moved.Name, Election: "42"}); err != nil {
			t.Fatal(err)
		}
	}
}

// S11: Due times pass while the job leads under its old name, and the replica with its new name is a standby.
func TestRenamedJobRepeatsNoRun(t *testing.T) {
	t.Parallel()
	db := database(t)
	old := newReplicaUnderOldKey(t, db).run(t, insertRun)
	old.awaitLog(t, "lock acquired")

	renamed := newReplicaUnderOldKey(t, db)
	renamed.Name = "billing"
	renamed.run(t, insertRun)
	awaitTwoMoreRuns(t, db)
	old.stop()
	requireTakeoverWithoutRepeat(t, db, renamed)
}

// startOwnScheduler takes the lock, and inserts a run each second until stop is called.
func startOwnScheduler(t *testing.T, db *pgtest.DB) (stop func()) {
	t.Helper()
	conn := db.Connect(t)
	if _, err := conn.Exec(t.Context(), "SELECT pg_advisory_lock($1)", oldKey); err != nil {
		t.Fatal(err)
	}

	scheduler := cron.New(cron.WithSeconds(), cron.WithChain(cron.SkipIfStillRunning(cron.DiscardLogger)))
	_, err := scheduler.AddFunc("* * * * * *", func() {
		// A late run can fall into the same second as the next one.
		_, _ = conn.Exec(t.Context(), "INSERT INTO runs SELECT date_trunc('second', now()) EXCEPT SELECT due FROM runs")
	})
	if err != nil {
		t.Fatal(err)
	}
	scheduler.Start()

	stop = func() {
		<-scheduler.Stop().Done()
		_ = conn.Close(context.WithoutCancel(t.Context()))
	}
	t.Cleanup(stop)
	return stop
}

func newReplicaUnderOldKey(t *testing.T, db *pgtest.DB) *replica {
	t.Helper()
	pool := db.Pool(t)
	election := leader.Config{Pool: pool, Key: lockkey.Bigint(oldKey), CheckInterval: 2 * time.Second}
	return newReplicaWith(t, election, pool, "@every 1s")
}

func awaitTwoMoreRuns(t *testing.T, db *pgtest.DB) {
	t.Helper()
	await(t, db, "SELECT count(*) >= 2 FROM runs WHERE due > "+awaitTime(t, db, time.Now()))
}

func requireTakeoverWithoutRepeat(t *testing.T, db *pgtest.DB, r *replica) {
	t.Helper()
	r.awaitLog(t, "background job has run")

	var repeats int
	err := db.Connect(t).QueryRow(t.Context(), "SELECT count(*) - count(DISTINCT due) FROM runs").Scan(&repeats)
	if err != nil || repeats > 0 {
		t.Fatalf("%d due times have run twice; %v", repeats, err)
	}
	if warnings := r.logs.With(leftOut); len(warnings) != 1 {
		t.Errorf("want one warning, got %q", warnings)
	}
}

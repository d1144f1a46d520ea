package schedule_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/schedule"
)

const rowIsFree = "SELECT count(*) = 1 FROM (SELECT FROM plexsphere_schedule FOR UPDATE SKIP LOCKED) AS free"

// R45, S5: A run that ignores its Timeout loses its transaction. It still counts as running until it has returned, and
// only then runs again.
func TestHungRunLosesItsTransactionAndRunsAgain(t *testing.T) {
	t.Parallel()
	db := database(t)
	addDue(t, db, "@yearly", "invoices")
	pool := db.Pool(t)
	r := newReplica(t, pool, "", "@yearly")
	r.Timeout = time.Second

	var calls atomic.Int64
	hanging, answer := context.WithCancel(t.Context())
	defer answer()
	r.run(t, func(ctx context.Context, tx pgx.Tx, due time.Time) error {
		calls.Add(1)
		err := insertRun(ctx, tx, due)
		<-hanging.Done()
		return err
	})

	r.awaitLog(t, "background transaction is rolled back")
	await(t, db, rowIsFree)
	if err := schedule.RunNow(t.Context(), pool, schedule.Ref{Name: "invoices"}); !errors.Is(err, schedule.ErrRunning) {
		t.Errorf("RunNow = %v, want ErrRunning", err)
	}
	if calls.Load() != 1 || r.metric("running", "invoices") != 1 || !r.elector.IsLeader() {
		t.Errorf("%d calls, running is %v, IsLeader is %v", calls.Load(), r.metric("running", "invoices"),
			r.elector.IsLeader())
	}

	answer()
	r.awaitLog(t, "because its function went on after its context")
	r.awaitLog(t, "background job has run")
	await(t, db, "SELECT count(*) = 1 FROM runs")
}

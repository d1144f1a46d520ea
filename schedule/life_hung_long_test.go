//go:build long

package schedule_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// R45: After a stop, no next leader may come to end the transaction. A function that waits in a statement keeps it for
// a minute.
func TestLongHungRunLosesItsTransactionAMinuteAfterAStop(t *testing.T) {
	t.Parallel()
	db := database(t)
	addDue(t, db, "@yearly", "invoices")
	r := newReplica(t, db.Pool(t), "", "@yearly")
	r.drain = time.Millisecond
	r.run(t, func(ctx context.Context, tx pgx.Tx, _ time.Time) error {
		_, err := tx.Exec(context.WithoutCancel(ctx), "SELECT pg_sleep(3600)")
		return err
	})
	await(t, db, "SELECT count(*) = 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND datname = current_database()")

	stopped := time.Now()
	r.signal()
	conn := db.Connect(t)
	pgtest.Eventually(t, time.Minute+maxWait, "the row is free", func() (isFree bool, _ string) {
		err := conn.QueryRow(t.Context(), rowIsFree).Scan(&isFree)
		return isFree, fmt.Sprint(err)
	})

	if waited := time.Since(stopped); waited < time.Minute {
		t.Errorf("the transaction was ended after %v", waited)
	}
	r.awaitLog(t, "background transaction is rolled back")
}

// S13: A function gets a minute after its Timeout before the leader records its hang.
func TestLongHangIsRecordedAMinuteAfterTheTimeout(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "invoices")
	r := newReplica(t, db.Pool(t), "", "@yearly")
	r.Timeout = time.Second

	started := time.Now()
	r.run(t, func(context.Context, time.Time) error {
		<-t.Context().Done()
		return nil
	})

	conn := db.Connect(t)
	pgtest.Eventually(t, time.Minute+maxWait, "the hang is recorded", func() (hasError bool, _ string) {
		err := conn.QueryRow(t.Context(), "SELECT error <> '' FROM plexsphere_schedule_attempts").Scan(&hasError)
		return hasError, fmt.Sprint(err)
	})
	if waited := time.Since(started); waited < time.Minute+r.Timeout {
		t.Errorf("the hang was recorded after %v", waited)
	}
	awaitJob(t, db, "invoices", inState(jobtable.Overdue))
}

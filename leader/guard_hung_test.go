package leader_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// R45: A function that goes on after the application's own deadline loses its row, and the replica still leads.
func TestPostgresHungFunctionLosesItsTransaction(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	mustExec(t, db, "INSERT INTO work VALUES (0)")
	r := newReplica(t, db.Pool(t), maxWait).run(t)
	request := db.Connect(t)

	ctx, cancel := context.WithTimeout(termOf(t, r), 2*time.Second)
	defer cancel()
	err := leader.BeginFunc(ctx, r.pool, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, updateRow); err != nil {
			return err
		}

		pgtest.Eventually(t, maxWait, "the row is free", func() (bool, string) {
			_, err := request.Exec(t.Context(), "SELECT FROM work FOR UPDATE NOWAIT")
			return err == nil, fmt.Sprint(err)
		})
		return nil
	})

	if !errors.Is(err, context.DeadlineExceeded) || !r.IsLeader() {
		t.Errorf("BeginFunc = %v, and IsLeader is %v", err, r.IsLeader())
	}
}

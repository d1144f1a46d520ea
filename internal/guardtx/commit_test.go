package guardtx_test

import (
	"context"
	"errors"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/guardtx"
)

// R39: If the function calls Commit with a context that has ended, nothing commits, and no connection is lost. The test
// repeats that, because a late cancellation could still win the race against the guard.
func TestCommitWithAnEndedContextSendsNoGuard(t *testing.T) {
	t.Parallel()
	db, term := lead(t)
	conn := db.Connect(t)
	ended, cancel := context.WithCancel(t.Context())
	cancel()

	for range 20 {
		err := guardtx.Run(term, conn, pgx.TxOptions{}, func(tx pgx.Tx) error {
			_, err := tx.Exec(term, updateRow)
			return errors.Join(err, tx.Commit(ended))
		})
		if !errors.Is(err, context.Canceled) || conn.IsClosed() {
			t.Fatalf("Run = %v; the connection is closed: %t", err, conn.IsClosed())
		}
	}

	var commits int
	if err := conn.QueryRow(term, "SELECT n FROM work").Scan(&commits); err != nil || commits != 0 {
		t.Errorf("%d commits, %v", commits, err)
	}
}

package guardtx_test

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// Most tests of guarded transactions are in package leader, in the files guard*_test.go.

const (
	maxWait   = time.Minute
	updateRow = "UPDATE work SET n = n + 1"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

// lead returns a database whose table work has one row, and a term that lasts until the end of the test.
func lead(t *testing.T) (*pgtest.DB, context.Context) {
	t.Helper()
	db := pgtest.Database(t)
	if err := db.Server.Exec(t.Context(), db.Name, "CREATE TABLE work AS SELECT 0 AS n"); err != nil {
		t.Fatal(err)
	}

	elector, err := leader.New(leader.Config{
		Pool:          db.Pool(t),
		CheckInterval: maxWait,
		Logger:        slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}

	stopped := make(chan error, 1)
	go func() { stopped <- elector.Run(t.Context()) }()
	t.Cleanup(func() { <-stopped })
	pgtest.Eventually(t, maxWait, "the replica leads", func() (bool, string) { return elector.IsLeader(), "" })

	term, cancel, _ := elector.Term(t.Context())
	t.Cleanup(cancel)
	return db, term
}

package main

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// The replicas' role cannot see when a transaction of another role began, and so to which term it belongs.
func TestReplicasRoleSeesThatTheHolderWaitsForAnotherRole(t *testing.T) {
	db := pgtest.Database(t)
	_, shop := newRole(t, db, "shop")
	_, billing := newRole(t, db, "billing")
	t.Setenv("LEADER_EXPORTER_DSN", shop)

	first := runElector(t, billing)
	old := guardedTransaction(t, first, billing)
	if err := first.StepDown(t.Context(), time.Hour); err != nil {
		t.Fatal(err)
	}
	second := runElector(t, shop)

	pgtest.Eventually(t, patience, "check says that the holder waits", func() (bool, string) {
		code, table, problem := command(t, "check")
		saysSo := strings.Contains(table, " waiting ") && strings.Contains(problem, "waits for transactions")
		return code == exitNoLeader && saysSo, fmt.Sprintf("exit code %d\n%s%s", code, table, problem)
	})
	e := startExporter(t)
	e.awaitBody(t, "/", "waits for transactions of an earlier leader")

	// This role does not see the holder's statements either.
	t.Setenv("LEADER_EXPORTER_DSN", billing)
	code, table, problem := command(t, "check")
	if code != exitOK || strings.Count(problem, "\n") != 1 || !strings.Contains(problem, "hint: ") ||
		!strings.Contains(problem, "whether the holder waits") {
		t.Errorf("exit code %d, want one line with a hint\n%s%s", code, table, problem)
	}

	if err := old.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	pgtest.Eventually(t, patience, "the successor leads", func() (bool, string) { return second.IsLeader(), "" })
	e.awaitBody(t, "/", `<section class="lock good" `)
}

// Until its first check, a new leader with a transaction of another role looks like a replica that waits.
func TestNewLeaderWithTransactionOfAnotherRoleDoesNotWait(t *testing.T) {
	db := pgtest.Database(t)
	_, shop := newRole(t, db, "shop")
	_, billing := newRole(t, db, "billing")
	t.Setenv("LEADER_EXPORTER_DSN", shop)
	guardedTransaction(t, runElector(t, shop), billing)

	code, table, problem := command(t, "check")
	if code != exitOK || !strings.Contains(table, " held ") || problem != "" {
		t.Errorf("exit code %d\n%s%s", code, table, problem)
	}
}

// runElector runs an elector until the test ends. As a leader, it sends no check during the test.
func runElector(t *testing.T, dsn string) *leader.Elector {
	t.Helper()
	elector, err := leader.New(leader.Config{
		Pool:          newPool(t, dsn),
		CheckInterval: time.Hour,
		Logger:        slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}

	done := make(chan error)
	go func() { done <- elector.Run(t.Context()) }()
	t.Cleanup(func() { <-done })
	return elector
}

// guardedTransaction waits until the elector leads, and then opens a transaction of its term.
func guardedTransaction(t *testing.T, elector *leader.Elector, dsn string) pgx.Tx {
	t.Helper()
	pgtest.Eventually(t, patience, "the replica leads", func() (bool, string) { return elector.IsLeader(), "" })
	term, leave, _ := elector.Term(t.Context())
	defer leave()

	tx, err := newPool(t, dsn).Begin(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = tx.Rollback(context.Background()) })
	if err := leader.Guard(term, tx); err != nil {
		t.Fatal(err)
	}
	return tx
}

func newPool(t *testing.T, dsn string) *pgxpool.Pool {
	t.Helper()
	pool, err := pgxpool.New(t.Context(), dsn)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)
	return pool
}

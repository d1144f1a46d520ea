//go:build long

package leader_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgbouncer"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// R25: In session mode, PAUSE waits for as long as replicas run. KILL ends that wait and frees the server, and after
// RESUME a replica commits again. docs/high-availability.md gives this advice.
func TestFaultPoolerInSessionModeNeedsKillToPause(t *testing.T) {
	t.Parallel()
	b, through, around := startPgBouncer(t, "session", 0)
	mustExec(t, around, "CREATE TABLE work (id int)")
	mustAdmin(t, b, "SET server_login_retry = 1")
	first := newReplica(t, through.Pool(t), longInterval).run(t)
	awaitAnyCommit(t, first)
	second := newReplica(t, through.Pool(t), shortInterval).run(t)
	awaitLog(t, second, "background leader lock is taken")

	paused := beginPause(t, b)
	awaitChecks(t, second, 8)
	select {
	case err := <-paused:
		t.Fatalf("PAUSE returned while replicas run: %v", err)
	default:
	}
	first.requireLeader(t)

	mustAdmin(t, b, "KILL postgres")
	if err := <-paused; err != nil {
		t.Fatal(err)
	}
	awaitLog(t, first, "WARN background leader lock lost")
	restartServer(t, around.Server)
	awaitLog(t, first, "WARN leader: acquire lock connection")
	first.requireStandby(t)
	second.requireStandby(t)

	mustAdmin(t, b, "RESUME postgres")
	awaitAnyCommit(t, first, second)
}

// R28: With a direct pool for the elector and transaction mode for the work, PAUSE returns and the term goes on. A
// guarded transaction waits, and commits after RESUME.
func TestFaultPoolerInTransactionModePausesOnlyTheWork(t *testing.T) {
	t.Parallel()
	b, through, around := startPgBouncer(t, "transaction", 0)
	mustExec(t, around, "CREATE TABLE work (id int)")
	pooled := through.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeExec })
	r := newReplica(t, around.Pool(t), longInterval).run(t)
	term := termOf(t, r)
	if err := leader.BeginFunc(term, pooled, insert(term)); err != nil {
		t.Fatal(err)
	}

	mustAdmin(t, b, "PAUSE postgres")
	committed := make(chan error, 1)
	go func() { committed <- leader.BeginFunc(term, pooled, insert(term)) }()
	awaitShown(t, b, "POOLS", "database", "cl_waiting")
	requireRows(t, around, 1)

	mustAdmin(t, b, "RESUME postgres")
	if err := <-committed; err != nil {
		t.Errorf("the transaction that waited: %v", err)
	}
	requireRows(t, around, 2)
}

// mustAdmin runs a command of PgBouncer's admin console.
func mustAdmin(t *testing.T, b *pgbouncer.Bouncer, command string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), maxWait)
	defer cancel()
	if err := b.Admin(ctx, command); err != nil {
		t.Fatal(err)
	}
}

// beginPause sends PAUSE and waits until PgBouncer has received it. The channel gets the result of the command.
func beginPause(t *testing.T, b *pgbouncer.Bouncer) <-chan error {
	t.Helper()
	paused := make(chan error, 1)
	go func() {
		ctx, cancel := context.WithTimeout(t.Context(), 2*maxWait)
		defer cancel()
		paused <- b.Admin(ctx, "PAUSE postgres")
	}()
	awaitShown(t, b, "DATABASES", "name", "paused")
	return paused
}

// awaitShown waits until a table of the admin console has a 1 in the column, in the row whose key is postgres.
func awaitShown(t *testing.T, b *pgbouncer.Bouncer, table, key, column string) {
	t.Helper()
	pgtest.Eventually(t, maxWait, fmt.Sprintf("SHOW %s has a 1 in %s", table, column), func() (bool, string) {
		rows, err := b.Show(t.Context(), table)
		matches := func(row map[string]string) bool { return row[key] == "postgres" && row[column] == "1" }
		return slices.ContainsFunc(rows, matches), fmt.Sprint(rows, err)
	})
}

// awaitAnyCommit waits until one of the replicas commits a guarded transaction on its pool.
func awaitAnyCommit(t *testing.T, replicas ...*replica) {
	t.Helper()
	pgtest.Eventually(t, maxWait, "a replica commits", func() (bool, string) {
		ctx, cancel := context.WithTimeout(t.Context(), maxWait)
		defer cancel()
		var state []string
		for _, r := range replicas {
			ran, err := r.Do(ctx, func(term context.Context) error { return leader.BeginFunc(term, r.pool, insert(term)) })
			if ran && err == nil {
				return true, ""
			}
			state = append(append(state, fmt.Sprint("ran: ", ran, ", error: ", err)), r.logs.With("")...)
		}
		return false, strings.Join(state, "\n")
	})
}

// restartServer stands for the maintenance for which an operator pauses PgBouncer.
func restartServer(t *testing.T, server *pgserver.Server) {
	t.Helper()
	if err := server.Stop(pgserver.Fast); err != nil {
		t.Fatal(err)
	}
	if err := server.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
}

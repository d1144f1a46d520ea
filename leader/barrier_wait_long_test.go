//go:build long

package leader_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// R29: The transaction of a leader that crashes ends with its process, so the next leader does not wait for it.
func TestFaultSuccessorOfACrashedLeaderDoesNotWait(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	proxy, through := startProxy(t, db.Server)
	first := newReplica(t, db.Pool(t, through), shortInterval).run(t)
	tx := openGuarded(t, termOf(t, first), db.Pool(t, through))
	second := newReplica(t, db.Pool(t), longInterval).run(t)
	proxy.Close() // closes all connections, as the kernel does for a process that has ended
	awaitLeader(t, second)
	if err := tx.Commit(t.Context()); err == nil {
		t.Error("the transaction of the crashed leader was committed")
	}
	requireRows(t, db, 0)
}

// R29: A leader is paused or cut off while it has a guarded transaction open. Its successor ends that session after 4
// intervals. When the old leader returns, it cannot commit.
func TestFaultSuccessorEndsTheTransactionOfASilentLeader(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	proxy, through := startProxy(t, db.Server)
	first := newReplica(t, db.Pool(t, through), shortInterval).run(t)
	silent := db.Pool(t, through)
	tx := openGuarded(t, termOf(t, first), silent)
	second := newReplica(t, db.Pool(t), shortInterval).run(t)
	proxy.Cut() // the server cannot tell this from a process that is paused
	awaitWait(t, second)
	awaitLeader(t, second)
	if lines := second.logs.With(cannotEnd); len(lines) != 0 {
		t.Errorf("log: %q", lines)
	}
	next := termOf(t, second)
	if err := leader.BeginFunc(next, second.pool, insert(next)); err != nil {
		t.Error(err)
	}
	proxy.Heal()
	if err := tx.Commit(t.Context()); err == nil {
		t.Error("the transaction of the old leader was committed after its successor's first one")
	}
	requireRows(t, db, 1)
}

// R29: A new leader that may not end the session of another role names it in one warning, and waits.
func TestFaultSuccessorNamesASessionOfAnotherRole(t *testing.T) {
	t.Parallel()
	db := guarded(t)
	plain := createRole(t, db)
	first := newReplica(t, db.Pool(t), shortInterval).run(t)
	tx := openGuarded(t, termOf(t, first), db.Pool(t, func(c *pgxpool.Config) {
		c.ConnConfig.RuntimeParams["application_name"] = "superuser"
	}))
	first.stopped()
	second := newReplica(t, db.Pool(t, plain), shortInterval).run(t)
	awaitCannotEnd(t, second, "(superuser) (only a superuser can end it)")
	if err := tx.Commit(t.Context()); err != nil {
		t.Errorf("the transaction that the new leader waits for: %v", err)
	}
	awaitLeader(t, second)
	if lines := second.logs.With(cannotEnd); len(lines) != 1 {
		t.Errorf("log: %q, want one warning", lines)
	}
	requireRows(t, db, 1)
}

// R29: The log asks for the rights to end the session of another role only if the new leader lacks one of them.
func TestFaultSuccessorAsksOnlyForRightsThatItLacks(t *testing.T) {
	t.Parallel()
	db := clusterWithWork(t)
	mustExec(t, db, "GRANT ALL ON work TO PUBLIC", "CREATE USER a", "CREATE USER some_rights IN ROLE pg_signal_backend",
		"CREATE USER all_rights IN ROLE pg_signal_backend, pg_read_all_stats")
	as := func(role string) *pgxpool.Pool {
		return db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User = role })
	}
	first := newReplica(t, as("a"), maxWait).run(t)
	openGuarded(t, termOf(t, first), as("a"))
	first.stopped()
	for _, role := range []string{"some_rights", "all_rights"} {
		next := newReplica(t, as(role), time.Second).run(t)
		awaitLog(t, next, "waits for transactions of earlier terms")
		if asks := len(next.logs.With("GRANT")) > 0; asks != (role == "some_rights") {
			t.Errorf("log of %s: %q", role, next.logs.With(""))
		}
		next.stopped()
	}
}

// awaitCannotEnd waits for the warning about a session or a prepared transaction. Then it waits until the new leader
// has looked at it once more.
func awaitCannotEnd(t *testing.T, r *replica, name string) {
	t.Helper()
	pgtest.Eventually(t, maxWait, "a warning that names "+name, func() (bool, string) {
		if r.IsLeader() {
			t.Fatalf("the replica leads while a transaction of an earlier term can commit; log: %q", r.logs.With(""))
		}
		lines := r.logs.With(cannotEnd)
		return len(lines) > 0 && strings.Contains(lines[0], name), strings.Join(r.logs.With(""), "\n")
	})
}

// R29: The new leader does not end a session that waits for its synchronous standby server: its transaction would
// become visible without being replicated.
func TestFaultSuccessorSparesACommitThatWaitsForItsStandby(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"synchronous_standby_names": "missing"}})
	db := &pgtest.DB{DSN: server.DSN("postgres"), Server: server}
	admin := db.Connect(t) // as all other sessions, it has synchronous_commit off
	if _, err := admin.Exec(t.Context(), "CREATE TABLE work (id int)"); err != nil {
		t.Fatal(err)
	}
	first := newReplica(t, db.Pool(t), shortInterval).run(t)
	tx := openGuarded(t, termOf(t, first), db.Pool(t, func(c *pgxpool.Config) {
		c.ConnConfig.RuntimeParams["synchronous_commit"] = "on"
	}))
	committed := make(chan error, 1)
	go func() { committed <- tx.Commit(t.Context()) }()
	first.stopped()
	second := newReplica(t, db.Pool(t), shortInterval).run(t)
	awaitCannotEnd(t, second, "(waits for a synchronous standby)")
	requireRows(t, db, 0)
	for _, statement := range []string{"ALTER SYSTEM SET synchronous_standby_names = ''", "SELECT pg_reload_conf()"} {
		if _, err := admin.Exec(t.Context(), statement); err != nil {
			t.Fatal(err)
		}
	}
	if err := <-committed; err != nil {
		t.Errorf("the commit that waited: %v", err)
	}
	awaitLeader(t, second)
	requireRows(t, db, 1)
}

// R29: A new leader cannot end a prepared transaction. It names the gid in one warning, ends the sessions that are in
// its way, and leads when the prepared transaction has ended.
func TestFaultSuccessorNamesAPreparedTransactionThatStays(t *testing.T) {
	t.Parallel()
	server := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"max_prepared_transactions": "1"}})
	db := &pgtest.DB{DSN: server.DSN("postgres"), Server: server}
	admin := db.Connect(t)
	if _, err := admin.Exec(t.Context(), "CREATE TABLE work (id int)"); err != nil {
		t.Fatal(err)
	}
	first := newReplica(t, db.Pool(t), shortInterval).run(t)
	term := termOf(t, first)
	prepared, open := openGuarded(t, term, db.Pool(t)), openGuarded(t, term, db.Pool(t))
	if _, err := prepared.Exec(t.Context(), "PREPARE TRANSACTION 'order 17'"); err != nil {
		t.Fatal(err)
	}
	first.stopped()
	second := newReplica(t, db.Pool(t), shortInterval).run(t)
	awaitCannotEnd(t, second, "blockers=prepared transaction 'order 17'")
	if got := second.logs.With(cannotEnd); strings.Contains(got[0], "session") {
		t.Errorf("log: %s; want only what the replica cannot end", got[0])
	}
	if err := open.Commit(t.Context()); err == nil || errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("the open transaction: %v, want a session that was ended", err)
	}
	if _, err := admin.Exec(t.Context(), "ROLLBACK PREPARED 'order 17'"); err != nil {
		t.Fatal(err)
	}
	awaitLeader(t, second)
	requireRows(t, db, 0)
}

// R28, R29: An application behind PgBouncer in transaction mode can use the guard. The elector connects directly. A new
// leader waits for a transaction behind the pooler as for any other.
func TestFaultSuccessorWaitsForATransactionBehindAPooler(t *testing.T) {
	t.Parallel()
	_, through, around := startPgBouncer(t, "transaction", 1)
	if _, err := around.Connect(t).Exec(t.Context(), "CREATE TABLE work (id int)"); err != nil {
		t.Fatal(err)
	}
	application := through.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeExec })
	first := newReplica(t, around.Pool(t), shortInterval).run(t)
	term := termOf(t, first)
	tx := openGuarded(t, term, application)
	first.stopped()
	second := newReplica(t, around.Pool(t), shortInterval).run(t)
	awaitWait(t, second)
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	next := termOf(t, second)
	if err := leader.BeginFunc(term, application, insert(term)); !errors.Is(err, leader.ErrLeadershipLost) {
		t.Errorf("a transaction of the old leader: %v, want ErrLeadershipLost", err)
	}
	if err := leader.BeginFunc(next, application, insert(next)); err != nil { // on the same backend
		t.Errorf("a transaction of the new leader: %v", err)
	}
	requireRows(t, around, 2)
}

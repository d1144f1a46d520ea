//go:build long

package leader_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// awaitChecks waits for n checks of a standby that all succeed or all fail.
func awaitChecks(t *testing.T, r *replica, n int64) {
	t.Helper()
	begin := r.pool.Stat().AcquireCount() + r.pool.Stat().CanceledAcquireCount()
	pgtest.Eventually(t, maxWait, fmt.Sprint(n, " checks"), func() (bool, string) {
		made := r.pool.Stat().AcquireCount() + r.pool.Stat().CanceledAcquireCount() - begin
		made = max(made, int64(len(r.logs.With("acquire lock connection")))) // some checks do without the pool
		return made >= n, fmt.Sprintf("%d checks; log:\n%s", made, strings.Join(r.logs.With(""), "\n"))
	})
}

// R25: No replica leads behind PgBouncer in transaction or statement mode. No replica takes the lock, and each
// check logs a warning that names the pooler.
func TestFaultPoolerInTransactionMode(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"transaction", "statement"} {
		for _, size := range []int{1, 5} {
			t.Run(fmt.Sprint(mode, size), func(t *testing.T) {
				t.Parallel()
				_, through, around := startPgBouncer(t, mode, size)
				admin := around.Connect(t)
				a, b := newReplica(t, through.Pool(t), shortInterval).run(t), newReplica(t, through.Pool(t), shortInterval).run(t)
				traffic := through.Pool(t)
				const checks = 20
				pgtest.Eventually(t, maxWait, "20 warnings each", func() (bool, string) {
					// This may fail, because a probe can end its backend.
					_, _ = traffic.Exec(t.Context(), "SELECT 1", pgx.QueryExecModeSimpleProtocol)
					if a.IsLeader() || b.IsLeader() {
						t.Fatalf("leaders: %v, %v", a.IsLeader(), b.IsLeader())
					}
					var taken bool // in exclusive mode; the elector's test for a free lock uses shared mode
					if err := admin.QueryRow(t.Context(), `SELECT EXISTS (SELECT FROM pg_locks WHERE locktype = 'advisory'
						AND mode = 'ExclusiveLock')`).Scan(&taken); err != nil || taken {
						t.Fatalf("the lock is taken: %v, %v", taken, err)
					}
					const named = "a connection pooler does not keep this client's session to itself"
					warned := min(len(a.logs.With(named)), len(b.logs.With(named)))
					return warned >= checks, strings.Join(append(a.logs.With(""), b.logs.With("")...), "\n")
				})
				a.stop()
				b.stop()
				<-a.returned
				<-b.returned
				if pids := holders(t, admin); len(pids) != 0 {
					t.Errorf("backends %v hold the lock after both stopped", pids)
				}
			})
		}
	}
}

// R25: Behind PgBouncer in session mode, a replica leads and hands over. If PgBouncer has only one server connection,
// the standby gets it after the leader has stopped.
func TestFaultPoolerInSessionMode(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 5} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			t.Parallel()
			_, through, around := startPgBouncer(t, "session", size)
			admin := around.Connect(t)
			shortTimeout := func(c *pgxpool.Config) { c.ConnConfig.ConnectTimeout = shortInterval }
			a := newReplica(t, through.Pool(t, shortTimeout), 2*shortInterval).run(t)
			awaitLeader(t, a)
			pid := awaitHolder(t, admin)
			b := newReplica(t, through.Pool(t, shortTimeout), 2*shortInterval).run(t)
			awaitChecks(t, b, 20)
			if got := awaitHolder(t, admin); got != pid {
				t.Errorf("the lock moved from backend %d to %d", pid, got)
			}
			if got := a.logs.With("background leader lock"); len(got) != 1 ||
				!strings.Contains(got[0], fmt.Sprintf("acquired pid=%d ", pid)) {
				t.Errorf("log of the leader: %q, want one term on backend %d", got, pid)
			}
			b.requireStandby(t)
			a.stop()
			<-a.returned
			if got := a.logs.With("INFO background leader lock released"); len(got) != 1 {
				t.Errorf("log: %q", a.logs.With(""))
			}
			awaitLeader(t, b)
		})
	}
}

// R20, R25: Behind PgBouncer in session mode, the term ends at once if the leader's backend ends. If PgBouncer changes
// to transaction mode, the term ends at the next check, and no replica leads.
func TestFaultPoolerChangesMode(t *testing.T) {
	t.Parallel()
	const backends = 5
	b, through, around := startPgBouncer(t, "session", backends)
	admin := around.Connect(t)
	r := newReplica(t, through.Pool(t), shortInterval).run(t)
	awaitLeader(t, r)
	pid := awaitHolder(t, admin)
	terminate(t, admin, pid)
	pgtest.Eventually(t, maxWait, "a lost lock with the server's reason", func() (bool, string) {
		lost := r.logs.With("WARN background leader lock lost")
		return len(lost) == 1 && strings.Contains(lost[0], "57P01"), strings.Join(r.logs.With(""), "\n")
	})
	awaitLeader(t, r)
	if err := b.Reload(t.Context(), "transaction"); err != nil {
		t.Fatal(err)
	}
	// Keep all backends busy. Otherwise the leader would keep its own.
	traffic := through.Pool(t, func(c *pgxpool.Config) { c.MaxConns = backends })
	busy, stop := context.WithCancel(t.Context())
	defer stop()
	for range backends {
		go func() {
			for busy.Err() == nil {
				_, _ = traffic.Exec(busy, "SELECT pg_sleep(0.05)", pgx.QueryExecModeSimpleProtocol)
			}
		}()
	}
	pgtest.Eventually(t, maxWait, "no replica leads, and the log names the pooler", func() (bool, string) {
		named := r.logs.With("a connection pooler does not keep this client's session to itself")
		return !r.IsLeader() && len(named) > 0 && len(holders(t, admin)) == 0, strings.Join(r.logs.With(""), "\n")
	})
}

// R28: The guard works behind PgBouncer in transaction mode. The pool needs a query mode without prepared statements
// there, as for every other statement.
func TestFaultGuardBehindPoolerInTransactionMode(t *testing.T) {
	t.Parallel()
	_, through, around := startPgBouncer(t, "transaction", 2)
	if _, err := around.Connect(t).Exec(t.Context(), "CREATE TABLE work (id int)"); err != nil {
		t.Fatal(err)
	}
	r := newReplica(t, around.Pool(t), shortInterval).run(t)
	awaitLeader(t, r)
	term, cancel, _ := r.Term(t.Context())
	defer cancel()
	ctx := context.WithoutCancel(term)
	for _, mode := range []pgx.QueryExecMode{pgx.QueryExecModeExec, pgx.QueryExecModeSimpleProtocol} {
		pool := through.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.DefaultQueryExecMode = mode })
		for range 10 { // on changing backends
			if err := leader.BeginFunc(ctx, pool, insert(ctx)); err != nil {
				t.Errorf("%v: %v", mode, err)
			}
		}
	}
	r.stop()
	<-r.returned
	pool := through.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeExec })
	if err := leader.BeginFunc(ctx, pool, insert(ctx)); !errors.Is(err, leader.ErrLeadershipLost) {
		t.Errorf("after the end of the term: %v", err)
	}
	requireRows(t, around, 20)
}

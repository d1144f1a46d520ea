package leader_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// losingPool returns a pool whose first connection goes through the proxy.
func losingPool(t *testing.T, db *pgtest.DB) (*pgxpool.Pool, *faultproxy.Proxy) {
	t.Helper()
	var proxy *faultproxy.Proxy
	var hasConnected atomic.Bool
	pool := db.Pool(t, func(c *pgxpool.Config) {
		var err error
		if proxy, err = faultproxy.Start(fmt.Sprint("127.0.0.1:", c.ConnConfig.Port)); err != nil {
			t.Fatal(err)
		}
		c.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeExec // for a pooler in transaction mode
		c.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
			if !hasConnected.Swap(true) {
				c.Port = proxy.Port()
			}
			return nil
		}
	})
	t.Cleanup(proxy.Close)
	return pool, proxy
}

// loseTransaction updates the row and then loses the connection.
func loseTransaction(t *testing.T, term context.Context, db beginner, lose func()) {
	t.Helper()
	ctx, giveUp := context.WithCancel(term)
	defer giveUp()
	if err := leader.BeginFunc(ctx, db, func(tx pgx.Tx) error {
		defer giveUp()
		defer lose()
		return executing(ctx, updateRow)(tx)
	}); !errors.Is(err, context.Canceled) {
		t.Errorf("BeginFunc = %v, want context.Canceled", err)
	}
}

// R34: BeginFunc finds the backend of a lost transaction behind a pooler, and if its pool is inside another type.
func TestPostgresLostConnectionIsEndedThroughAnyPool(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"session", "transaction", "embedded"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			var through, db *pgtest.DB
			if mode == "embedded" {
				db = guarded(t)
				through = db
			} else {
				_, through, db = startPgBouncer(t, mode, 0)
				mustExec(t, db, "CREATE TABLE work (id int)")
			}
			mustExec(t, db, "INSERT INTO work VALUES (0)")
			r := newReplica(t, db.Pool(t), maxWait).run(t)
			pool, proxy := losingPool(t, through)
			var work beginner = pool
			if mode == "embedded" {
				work = struct{ *pgxpool.Pool }{pool}
			}
			loseTransaction(t, termOf(t, r), work, proxy.Cut)
			requireWork(t, r)
		})
	}
}

// R34: If the pooler has given the backend of a lost transaction to another one of the same term, that one commits.
func TestPostgresLostConnectionSparesTheNextUseOfItsBackend(t *testing.T) {
	t.Parallel()
	_, through, db := startPgBouncer(t, "transaction", 1)
	mustExec(t, db, "CREATE TABLE work (id int)", "INSERT INTO work VALUES (0)")
	term := termOf(t, newReplica(t, db.Pool(t), maxWait).run(t))
	next, _ := losingPool(t, through)
	var lost *pgx.Conn
	var thaw func() error
	ended := make(chan struct{}, 1)
	pool := db.Pool(t, func(c *pgxpool.Config) { // reaches the server although the pooler has no backend left
		c.AfterRelease = func(*pgx.Conn) bool { ended <- struct{}{}; return true }
	})
	first, _ := losingPool(t, through)
	_ = leader.BeginFunc(term, otherBeginner{pool, first}, func(tx pgx.Tx) error {
		lost = tx.Conn()
		_, _ = lost.Exec(term, "ROLLBACK")
		_ = lost.Close(term)
		thaw = freeze(t, func(fn func(pgx.Tx) error) error { return leader.BeginFunc(term, next, fn) },
			executing(term, updateRow))
		return nil
	})
	for range 2 { // the question whether the term goes on, and the attempt to end the session
		select {
		case <-ended:
		case <-time.After(maxWait):
			t.Fatal("BeginFunc does not try to end the session")
		}
	}
	if err := thaw(); err != nil {
		t.Error(err)
	}
}

// otherBeginner is a pool that begins its transactions elsewhere.
type otherBeginner struct {
	*pgxpool.Pool
	elsewhere beginner
}

func (o otherBeginner) BeginTx(ctx context.Context, options pgx.TxOptions) (pgx.Tx, error) {
	return o.elsewhere.BeginTx(ctx, options)
}

// R29, R34: After SET ROLE, a successor ends the transactions of its own login. It also uses a grant that only the
// group has.
func TestPostgresSuccessorEndsTransactionsAfterSetRole(t *testing.T) {
	t.Parallel()
	db := clusterWithWork(t)
	mustExec(t, db, "INSERT INTO work VALUES (0)", "GRANT ALL ON work TO PUBLIC", "CREATE ROLE plain",
		"CREATE ROLE granted IN ROLE pg_signal_backend, pg_read_all_stats", "CREATE USER a IN ROLE plain",
		"CREATE USER b NOINHERIT IN ROLE granted")
	as := func(login, role string) *pgxpool.Pool {
		return db.Pool(t, func(c *pgxpool.Config) { c.ConnConfig.User, c.ConnConfig.RuntimeParams["role"] = login, role })
	}
	for _, successor := range []*pgxpool.Pool{as("a", "plain"), as("b", "granted")} {
		first := newReplica(t, as("a", "plain"), maxWait).run(t)
		term := termOf(t, first)
		openGuarded(t, term, first.pool)
		freeze(t, func(fn func(pgx.Tx) error) error { return leader.BeginFunc(term, first.pool, fn) },
			executing(term, updateRow))
		first.stopped()
		second := newReplica(t, successor, shortInterval).run(t)
		requireWork(t, second)
		second.stopped()
	}
}

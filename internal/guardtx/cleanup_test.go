package guardtx_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/guardtx"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/internal/testing/faultproxy"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// R34: The session of a lost transaction is ended even if the idle connections of the pool were lost with it.
func TestLostTransactionIsEndedAlthoughOtherConnectionsAreLost(t *testing.T) {
	t.Parallel()
	db, term := lead(t)

	// One connection has the transaction. The first attempt to end its session gets the other.
	const lost = 2
	var proxy *faultproxy.Proxy
	var opened atomic.Int64
	pool := db.Pool(t, func(c *pgxpool.Config) {
		var err error
		if proxy, err = faultproxy.Start(fmt.Sprint("127.0.0.1:", c.ConnConfig.Port)); err != nil {
			t.Fatal(err)
		}
		c.MaxConns = 2 * lost
		c.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
			if opened.Add(1) <= lost {
				c.Port = proxy.Port()
			}
			return nil
		}
	})
	t.Cleanup(proxy.Close)
	openConnections(t, pool, lost)

	ctx, giveUp := context.WithCancel(term)
	defer giveUp()
	err := guardtx.Run(ctx, pool, pgx.TxOptions{}, func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, updateRow)
		proxy.Cut()
		giveUp()
		return err
	})
	if !errors.Is(err, context.Canceled) {
		t.Fatalf("Run = %v, want context.Canceled", err)
	}

	conn := db.Connect(t)
	pgtest.Eventually(t, maxWait, "the row is free", func() (bool, string) {
		_, err := conn.Exec(t.Context(), "SELECT FROM work FOR UPDATE NOWAIT")
		return err == nil, fmt.Sprint(err)
	})
}

// R34: A firewall resets the transaction's connection and all idle ones of the pool, but tells only the client.
func TestLostTransactionIsEndedAlthoughThePoolWasReset(t *testing.T) {
	t.Parallel()
	db, term := lead(t)

	const connections = 9 // more than there are attempts
	proxy, err := faultproxy.Start(fmt.Sprint("127.0.0.1:", db.Server.Port()))
	if err != nil {
		t.Fatal(err)
	}
	pool := db.Pool(t, func(c *pgxpool.Config) {
		c.MaxConns = connections
		c.ConnConfig.Port = proxy.Port()
		c.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false } // as for a busy pool
	})
	t.Cleanup(proxy.Close)
	openConnections(t, pool, connections)

	err = guardtx.Run(term, pool, pgx.TxOptions{}, func(tx pgx.Tx) error {
		if _, err := tx.Exec(term, updateRow); err != nil {
			t.Fatal(err)
		}

		proxy.Cut() // The server does not learn that the sockets are closed.
		_ = tx.Conn().PgConn().Conn().Close()
		for _, idle := range pool.AcquireAllIdle(term) {
			_ = idle.Conn().PgConn().Conn().Close()
			idle.Release()
		}

		_, err := tx.Exec(term, "SELECT 1")
		return err
	})
	if err == nil {
		t.Fatal("the transaction has committed")
	}
	await(t, db, rowIsFree)
}

func openConnections(t *testing.T, pool *pgxpool.Pool, n int) {
	t.Helper()
	for range n {
		conn, err := pool.Acquire(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Release() //nolint:gocritic // The pool opens another connection only while these are in use.
	}
}

// R34: The elector opens one connection at a time to end sessions. A call that waits for its turn can give up.
func TestSessionsAreEndedOnOneConnectionOutsideThePool(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	var logins atomic.Int64
	_, term := leadOn(t, db, db.Pool(t, func(c *pgxpool.Config) {
		c.BeforeConnect = func(ctx context.Context, _ *pgx.ConnConfig) error {
			if termctx.From(ctx) != nil { // The election's own logins belong to no term.
				logins.Add(1)
			}
			return nil
		}
	}))
	send := termctx.From(term).SendOutsidePool

	blocker := db.Connect(t)
	if _, err := blocker.Exec(t.Context(), "BEGIN; LOCK work"); err != nil {
		t.Fatal(err)
	}
	var calls sync.WaitGroup
	for range 3 {
		calls.Go(func() {
			if err := send(term, "SELECT FROM public.work"); err != nil {
				t.Error(err)
			}
		})
	}
	await(t, db, "SELECT count(*) > 0 FROM pg_locks WHERE relation = 'work'::regclass AND NOT granted")

	limited, cancel := context.WithTimeout(term, 100*time.Millisecond)
	defer cancel()
	if err := send(limited, "SELECT 1"); !errors.Is(err, context.DeadlineExceeded) || logins.Load() != 1 {
		t.Errorf("a further call returns %v, after %d logins", err, logins.Load())
	}

	_ = blocker.Close(t.Context())
	calls.Wait()
}

// R34: The term learns of the elector's stop even if it has ended before.
func TestTermKnowsOfALaterStop(t *testing.T) {
	t.Parallel()
	var term *termctx.Term
	t.Cleanup(func() { // The elector has stopped by now.
		select {
		case <-term.Stopped:
		default:
			t.Error("the term has missed the stop")
		}
	})

	db := pgtest.Database(t)
	elector, ctx := leadOn(t, db, db.Pool(t))
	term = termctx.From(ctx)
	if err := elector.StepDown(t.Context(), time.Hour); err != nil {
		t.Fatal(err)
	}

	select {
	case <-term.Stopped:
		t.Error("a step-down counts as a stop")
	default:
	}
}

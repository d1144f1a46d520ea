package guardtx_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/guardtx"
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

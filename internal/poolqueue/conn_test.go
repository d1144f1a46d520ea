package poolqueue_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/poolqueue"
)

// The service may keep state for each connection, which its BeforeClose frees. The hook is called once, also if the
// server does not answer and the connection is taken out of the pool.
func TestConnectionThatWasGivenUpLeavesThePoolThroughItsHook(t *testing.T) {
	const grace = time.Second

	for name, test := range map[string]struct {
		serverReturns bool
		wait          time.Duration
	}{"server returns": {true, 0}, "server stays silent": {false, grace}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var hookCalls atomic.Int32
				r := newRig(t, 1, func(c *pgxpool.Config) { c.BeforeClose = func(*pgx.Conn) { hookCalls.Add(1) } })
				conn, err := poolqueue.Acquire(t.Context(), r.pool, nil)
				if err != nil {
					t.Fatal(err)
				}

				r.client.Cut()
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				if conn.Ping(ctx) == nil {
					t.Error("the server has answered")
				}
				if test.serverReturns {
					r.client.Heal()
				}

				begin := time.Now()
				conn.Release(grace)
				synctest.Wait()
				if waited, left := time.Since(begin), r.pool.Stat().TotalConns(); waited != test.wait || left != 0 {
					t.Errorf("after %v, the pool has %d connections; want none after %v", waited, left, test.wait)
				}

				time.Sleep(time.Minute) // pgx ends its own cleanup meanwhile.
				if hookCalls.Load() != 1 {
					t.Errorf("%d calls of BeforeClose, want 1", hookCalls.Load())
				}
			})
		})
	}
}

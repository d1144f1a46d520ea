package schedule_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
)

// statementHook calls a function before each statement that contains the text.
type statementHook struct {
	text string
	call func()
}

func (h statementHook) TraceQueryStart(ctx context.Context, _ *pgx.Conn, q pgx.TraceQueryStartData) context.Context {
	if strings.Contains(q.SQL, h.text) {
		h.call()
	}
	return ctx
}

func (statementHook) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

// S1, S2, S13: The leader dies after the job's function has done its work. Until the next due time has committed, the
// next leader calls the function again, and only the work of NewTx is undone. Afterwards it repeats nothing, although
// the attempt has no end.
func TestLeaderDiesAfterTheWork(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		isTx, hasCommitted bool
		calls, effects     int32
	}{
		"NewTx, before the commit": {isTx: true, calls: 2, effects: 1},
		"NewTx, after the commit":  {isTx: true, hasCommitted: true, calls: 1, effects: 1},
		"New, before the commit":   {calls: 2, effects: 2},
		"New, after the commit":    {hasCommitted: true, calls: 1, effects: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db, spec := database(t), farDaily()
			addDue(t, db, spec, "invoices")
			otherService := db.Pool(t)
			var calls atomic.Int32
			start := func(pool *pgxpool.Pool, afterWork func()) *replica {
				r := newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: 2 * time.Second}, pool, spec)
				if test.isTx {
					return r.run(t, func(ctx context.Context, tx pgx.Tx, due time.Time) error {
						defer afterWork()
						calls.Add(1)
						return record(ctx, tx, due)
					})
				}
				return r.run(t, func(ctx context.Context, due time.Time) error {
					defer afterWork()
					calls.Add(1)
					_, err := otherService.Exec(ctx, "INSERT INTO runs VALUES ($1)", due)
					return err
				})
			}

			// For the server, a replica has died when its sessions have ended and it opens no more.
			network, through := proxyTo(t, db)
			var isDead atomic.Bool
			die := sync.OnceFunc(func() { network.Isolate(); isDead.Store(true) })
			beforeTheEnd := func(c *pgxpool.Config) { c.ConnConfig.Tracer = statementHook{"failures = 0", die} }
			old := start(db.Pool(t, through, beforeTheEnd), func() {
				if !test.hasCommitted {
					die()
				}
			})
			defer network.Close()
			old.awaitThat(t, "the leader's death", isDead.Load)

			next := start(db.Pool(t), func() {})
			next.awaitThat(t, "the job waits for its next due time", func() bool {
				return next.metric("due_timestamp_seconds", "invoices") > float64(time.Now().Add(time.Hour).Unix())
			})

			await(t, db, fmt.Sprintf("SELECT count(*) = %d AND count(DISTINCT due) = 1 FROM runs", test.effects))
			await(t, db, fmt.Sprintf("SELECT (ended IS NULL) = %t FROM plexsphere_schedule_attempts", test.hasCommitted))
			if got := calls.Load(); got != test.calls {
				t.Errorf("%d calls, want %d", got, test.calls)
			}
		})
	}
}

package schedule_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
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
		isTx, diesAfterCommit bool
		calls, effects        int32
	}{
		"NewTx, before the next due time commits": {isTx: true, calls: 2, effects: 1},
		"NewTx, after the next due time commits":  {isTx: true, diesAfterCommit: true, calls: 1, effects: 1},
		"New, before the next due time commits":   {calls: 2, effects: 2},
		"New, after the next due time commits":    {diesAfterCommit: true, calls: 1, effects: 1},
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
						return insertRun(ctx, tx, due)
					})
				}
				return r.run(t, func(ctx context.Context, due time.Time) error {
					defer afterWork()
					calls.Add(1)
					_, err := otherService.Exec(ctx, "INSERT INTO runs VALUES ($1)", due)
					return err
				})
			}

			// The leader dies when the function returns or, if the next due time is to commit first, just before the
			// statement that ends the attempt. For the server, its sessions end, and it opens no more.
			network, through := proxyTo(t, db)
			var isDead atomic.Bool
			die := sync.OnceFunc(func() { network.Isolate(); isDead.Store(true) })
			const endOfAttempt = "failures = 0" // a part of succeedSQL in result.go
			beforeTheEnd := func(c *pgxpool.Config) { c.ConnConfig.Tracer = statementHook{endOfAttempt, die} }
			old := start(db.Pool(t, through, beforeTheEnd), func() {
				if !test.diesAfterCommit {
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

			// A repeated run ends the attempt. Without one, it stays open.
			isOpen := test.diesAfterCommit
			await(t, db, fmt.Sprintf("SELECT (ended IS NULL) = %t FROM plexsphere_schedule_attempts", isOpen))
			if got := calls.Load(); got != test.calls {
				t.Errorf("%d calls, want %d", got, test.calls)
			}
		})
	}
}

// S2: Work outside the database runs again with the same due time if its process ends before it has stored the next
// one. A process that knows of the success repeats only that write.
func TestWorkOutsideRunsAtLeastOnce(t *testing.T) {
	t.Parallel()
	db := database(t)
	execute(t, db, schedule.TableSQL+"; ALTER TABLE plexsphere_schedule ADD CONSTRAINT broken CHECK (last_due IS NULL)")
	var dues []time.Time
	call := func(_ context.Context, due time.Time) error { dues = append(dues, due); return nil }
	first := newReplica(t, db.Pool(t), "", "@every 20ms").run(t, call)
	pgtest.Eventually(t, maxWait, "three failures", func() (bool, string) {
		return len(first.logs.With("broken")) > 2, ""
	})
	first.stop()
	execute(t, db, "ALTER TABLE plexsphere_schedule DROP CONSTRAINT broken")
	second := newReplica(t, db.Pool(t), "", "@every 20ms").run(t, call)
	pgtest.Eventually(t, maxWait, "two runs", func() (bool, string) { return second.metric("ticks_total", "ok") > 1, "" })
	second.stop()
	if !dues[0].Equal(dues[1]) || !dues[2].After(dues[1]) {
		t.Errorf("due times %v, want the first one twice", dues)
	}
}

// S5: An error, a panic and a timeout roll back. The same due time is tried again, and stays in the metric meanwhile.
func TestFailedRunIsRetried(t *testing.T) {
	t.Parallel()
	db := database(t)
	r := newReplica(t, db.Pool(t), "", "@every 50ms")
	r.Timeout = 2 * time.Second
	var dues []time.Time
	r.run(t, func(ctx context.Context, tx pgx.Tx, due time.Time) error {
		err := insertRun(ctx, tx, due)
		if got := r.metric("due_timestamp_seconds", "invoices"); got != float64(due.UnixMicro())/1e6 {
			t.Errorf("the metric is %v, want %v", got, due)
		}
		if got := r.metric("consecutive_failures", "invoices"); len(dues) <= 4 && got != float64(len(dues)) {
			t.Errorf("%v failures in a row, want %d", got, len(dues))
		}
		switch dues = append(dues, due); len(dues) {
		case 1:
			return errors.New("no paper")
		case 2:
			panic("no ink")
		case 3:
			<-ctx.Done()
		case 4:
			runtime.Goexit()
		}
		return err
	})
	await(t, db, "SELECT count(*) > 1 FROM runs")
	r.stop()
	for _, text := range []string{"no paper", "no ink", "its Timeout of 2s"} {
		r.awaitLog(t, text)
	}
	if !dues[0].Equal(dues[4]) || r.metric("ticks_total", "panic") != 2 || r.metric("ticks_total", "error") < 2 {
		t.Errorf("due times %v; log %q", dues, r.logs.With(""))
	}
	awaitAccount(t, db, "50ms")
}

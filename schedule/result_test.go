package schedule_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/schedule"
)

// commitHook calls a function before a commit that follows the record of an attempt's end.
type commitHook struct {
	last sync.Map // the statement of each connection
	call func()
}

func (h *commitHook) TraceQueryStart(ctx context.Context, conn *pgx.Conn, q pgx.TraceQueryStartData) context.Context {
	last, _ := h.last.Swap(conn, q.SQL)
	if text, _ := last.(string); q.SQL == "commit" && strings.HasPrefix(text, "UPDATE") {
		h.call()
	}
	return ctx
}

func (*commitHook) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

// A leader that is cut off while it records the end of an attempt has locked that row. The next leader needs it.
func TestLeaderThatIsCutOffInARecordBlocksNoRun(t *testing.T) {
	t.Parallel()
	for name, work := range map[string]func(context.Context, *replica) error{
		"success": func(context.Context, *replica) error { return nil },
		"failure": func(context.Context, *replica) error { return errors.New("no paper") },
		"step-down": func(ctx context.Context, r *replica) error {
			go func() { _ = r.elector.StepDown(context.WithoutCancel(ctx), time.Hour) }()
			<-ctx.Done()
			return ctx.Err()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := database(t)
			network, through := proxyTo(t, db)
			isCut := make(chan struct{})
			hook := &commitHook{call: sync.OnceFunc(func() { network.Cut(); close(isCut) })}
			pool := db.Pool(t, through, func(c *pgxpool.Config) { c.ConnConfig.Tracer = hook })
			old := newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: time.Second}, pool, "@every 50ms")
			old.run(t, func(ctx context.Context, _ time.Time) error { return work(ctx, old) })
			defer network.Heal()
			<-isCut

			pool = db.Pool(t)
			newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: time.Second}, pool, "@every 50ms").run(t, insertRun)
			await(t, db, "SELECT count(*) > 0 FROM runs")
		})
	}
}

// S14: A clean stop is recorded while the jobs still clean up, even if their transactions have all slots of the pool.
func TestCleanStopIsRecordedBeforeTheJobReturns(t *testing.T) {
	t.Parallel()
	db := database(t)
	store(t, db, "inside", "outside")
	r := newReplica(t, db.Pool(t, maxConns(2)), "", "@yearly")
	var running atomic.Int32
	slow := func(ctx context.Context, _ time.Time) error { running.Add(1); <-t.Context().Done(); return ctx.Err() }
	r.start(t, r.job(t, "outside", slow),
		r.job(t, "inside", func(ctx context.Context, _ pgx.Tx, due time.Time) error { return slow(ctx, due) }))
	r.awaitThat(t, "both run", func() bool { return running.Load() == 2 })
	_ = r.elector.StepDown(t.Context(), time.Hour)
	await(t, db, "SELECT count(ended) = 2 AND sum(failures + interruptions) = 0 FROM plexsphere_schedule_attempts")
}

// S14: A clean stop of many jobs is recorded while each request waits about 0.3 seconds for a connection.
func TestCleanStopIsRecordedOnAFullPool(t *testing.T) {
	t.Parallel()
	db, names := database(t), strings.Split("abcdefghijklmnopqrstuvwx", "")
	store(t, db, names...)
	r := newReplica(t, db.Pool(t, maxConns(4)), "", "@yearly")
	var running atomic.Int32
	var jobs []*schedule.Job
	for _, name := range names {
		jobs = append(jobs, r.job(t, name, func(ctx context.Context, _ time.Time) error {
			running.Add(1)
			<-ctx.Done()
			return ctx.Err()
		}))
	}
	r.start(t, jobs...)
	r.awaitThat(t, "all run", func() bool { return int(running.Load()) == len(names) })
	keepFull(t, r.Pool, 16, 100*time.Millisecond)
	_ = r.elector.StepDown(t.Context(), time.Hour)
	await(t, db, "SELECT count(ended) = count(*) FROM plexsphere_schedule_attempts")
}

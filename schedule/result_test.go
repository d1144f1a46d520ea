package schedule_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/leader"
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
			newReplicaWith(t, leader.Config{Pool: pool, CheckInterval: time.Second}, pool, "@every 50ms").run(t, record)
			await(t, db, "SELECT count(*) > 0 FROM runs")
		})
	}
}

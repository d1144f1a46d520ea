package schedule

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/poolqueue"
)

// lender is where a job gets a connection: a [poolqueue.Slot] or a [bypass].
type lender interface {
	AcquireWithin(ctx context.Context, limit time.Duration) (*poolqueue.Conn, error)
	Keep(conn *poolqueue.Conn)
	Leave()
}

// enterQueue returns the lender for one attempt, which the caller must leave. A job of NewTx waits for a slot, because
// its transaction holds a connection for as long as the work takes. It fails only if the term ends.
func (j *Job) enterQueue(term context.Context) (lender, error) {
	if j.kind == kindOutsideTx {
		return j.bypass(), nil
	}

	slot, err := poolqueue.Enter(term, j.config.Pool, poolqueue.Work)
	if err != nil {
		return nil, err
	}
	return slot, nil
}

// bypass lends connections for the library's own statements. They are short, so they do not queue behind work.
type bypass struct{ pool *pgxpool.Pool }

func (j *Job) bypass() bypass { return bypass{j.config.Pool} }

func (b bypass) AcquireWithin(ctx context.Context, limit time.Duration) (*poolqueue.Conn, error) {
	return poolqueue.AcquireForRecord(ctx, b.pool, limit)
}

// Keep does nothing, because no transaction of the job follows that would need the connection.
func (bypass) Keep(*poolqueue.Conn) {}

// Leave does nothing, because a bypass has no place in the queue.
func (bypass) Leave() {}

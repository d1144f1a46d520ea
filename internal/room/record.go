package room

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

// AcquireForRecord is [Place.AcquireWithin] for a record: short statements of the library that need no second
// connection.
//
// Records wait side by side, but only as many as the pool has connections. More would fill the pool's queue ahead of
// the service's requests.
//
// A record keeps the pool's last connection only if no other record runs. A lock on the tables of jobs can hold them
// all up for hours, and the service needs a connection meanwhile.
func AcquireForRecord(ctx context.Context, pool *pgxpool.Pool, limit time.Duration) (*Conn, error) {
	defer WarnOfWait(ctx, pool)()
	r := roomOf(pool)
	if !r.waitingRecords.take(ctx) {
		return nil, errEnded(ctx)
	}
	defer r.waitingRecords.leave()
	for {
		conn, err := acquireWithin(ctx, pool, limit)
		if err != nil {
			return nil, err
		}
		if r.runningRecords.Add(1) == 1 || !isFull(pool) {
			conn.recordIn = r
			return conn, nil
		}
		r.runningRecords.Add(-1)
		conn.Release(0)
		r.recordEnded.await(ctx, time.Second)
	}
}

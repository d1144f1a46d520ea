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
// the service's requests. And they run on at most half of the connections, because a lock on the tables of jobs can
// hold them all up for hours.
func AcquireForRecord(ctx context.Context, pool *pgxpool.Pool, limit time.Duration) (*Conn, error) {
	defer WarnOfWait(ctx, pool)()
	r := roomOf(pool)
	if !r.waitingRecords.take(ctx) {
		return nil, errEnded(ctx)
	}
	defer r.waitingRecords.leave()
	for r.runningRecords.take(ctx) {
		r.runningRecords.leave() // only a record that has its connection may keep a seat, or fewer could wait side by side
		conn, err := acquireWithin(ctx, pool, limit)
		if err != nil {
			return nil, err
		}
		if r.runningRecords.takeIfFree() {
			conn.seat = r.runningRecords
			return conn, nil
		}
		conn.Release(0)
	}
	return nil, errEnded(ctx)
}

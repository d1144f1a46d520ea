package poolqueue

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

// recordRest is how long a record that has given the last connection back waits for another record to end. It then
// asks again anyway, because the service may have returned a connection.
const recordRest = time.Second

// AcquireForRecord is [Slot.AcquireWithin] for a record: short statements of the library that need no second
// connection.
//
// Records wait side by side, but only as many as the pool has connections. More would fill the pool's queue ahead of
// the service's requests.
//
// A record keeps the pool's last connection only if no other record runs. A lock on the tables of jobs can hold them
// all up for hours, and the service needs a connection meanwhile.
func AcquireForRecord(ctx context.Context, pool *pgxpool.Pool, limit time.Duration) (*Conn, error) {
	stopWarning := WarnOfWait(ctx, pool)
	defer stopWarning()

	q := queueOf(pool)
	if !q.waitingRecords.acquire(ctx) {
		return nil, errEnded(ctx)
	}
	defer q.waitingRecords.release()

	for {
		conn, err := acquireWithin(ctx, pool, limit)
		if err != nil {
			return nil, err
		}

		isOnlyRecord := q.runningRecords.Add(1) == 1
		if isOnlyRecord || !isFull(pool) {
			conn.recordIn = q
			return conn, nil
		}

		q.runningRecords.Add(-1)
		conn.Release(0)
		q.recordEnded.await(ctx, recordRest)
	}
}

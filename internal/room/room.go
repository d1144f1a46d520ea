// Package room decides when background work may take a connection of the service's pool.
//
// Work that holds one connection may need a second, and so may a request that the work waits for. If all connections
// were held in that way, nothing would move again. Counting the free connections does not help, because a pool that
// short requests keep full looks like one whose connections are held for good. So work asks the pool itself:
//
//  1. Work waits for a [Place]. It gets one when the pool lends it two connections at the same moment. It keeps one and
//     returns the other, which has just proved that it is not held for good. See [borrow].
//  2. The only work in a room needs no such proof, and neither does work in a pool that has enough connections unused.
//  3. Boot passes go first, and all other work in the order of arrival.
//  4. The library's own short statements pass all work, which can take hours. See [AcquireForRecord].
package room

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"github.com/jackc/pgx/v5/pgxpool"
)

// room is the state of one pool. It does not refer to the pool, so a closed pool can be collected.
type room struct {
	queues [kinds]seats        // one seat each, for whoever gets the next place of that kind
	places [kinds]atomic.Int32 // that are given
	left   bell                // a place was given up

	waitingRecords seats
	runningRecords atomic.Int32
	recordEnded    bell

	mu     sync.Mutex // guards warned
	warned time.Time
}

// rooms has the *room of each weak.Pointer to a pool.
var rooms sync.Map //nolint:gochecknoglobals // the users of a room have nothing in common but their pool

func roomOf(pool *pgxpool.Pool) *room {
	key := weak.Make(pool)
	value, exists := rooms.Load(key)
	if !exists {
		if value, exists = rooms.LoadOrStore(key, newRoom(pool.Stat().MaxConns())); !exists {
			runtime.AddCleanup(pool, rooms.Delete, any(key))
		}
	}
	r, _ := value.(*room)
	return r
}

func newRoom(maxConns int32) *room {
	return &room{
		queues:         [kinds]seats{make(seats, 1), make(seats, 1)},
		left:           make(bell, 1),
		waitingRecords: make(seats, maxConns),
		recordEnded:    make(bell, 1),
	}
}

// seats is a semaphore that serves in the order of arrival.
type seats chan struct{}

// take waits for a seat. It returns false if ctx ends first.
func (s seats) take(ctx context.Context) bool {
	select {
	case s <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (s seats) leave() { <-s }

// bell wakes whoever has waited longest, or else the next one that waits.
type bell chan struct{}

func (b bell) ring() {
	select {
	case b <- struct{}{}:
	default:
	}
}

// await returns when the bell rings, after d, or when ctx ends.
func (b bell) await(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-b:
	case <-timer.C:
	case <-ctx.Done():
	}
}

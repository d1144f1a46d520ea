// Package poolqueue decides when background work may take a connection of the service's pool.
//
// Work that holds one connection may need a second, and so may a request that the work waits for. If all connections
// were held in that way, nothing would move again. Counting the free connections does not help, because a pool that
// short requests keep full looks like one whose connections are held for good. So work asks the pool itself:
//
//  1. Work waits for a [Slot]. It gets one when the pool lends it two connections at the same moment. It keeps one and
//     returns the other, which has just proved that it is not held for good. See [borrow].
//  2. The only work in a pool needs no such proof, and neither does work in a pool that has enough connections unused.
//  3. Boot passes go first, and all other work in the order of arrival.
//  4. The library's own short statements pass all work, which can take hours. See [AcquireForRecord].
package poolqueue

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"github.com/jackc/pgx/v5/pgxpool"
)

// queue is the state of one pool. It does not refer to the pool, so a closed pool can be collected.
type queue struct {
	heads    [kinds]semaphore    // Each has one permit, for whoever gets the next slot of that kind.
	given    [kinds]atomic.Int32 // counts the slots of each kind that have not been left
	slotLeft signal

	waitingRecords semaphore // has a permit for each connection of the pool
	runningRecords atomic.Int32
	recordEnded    signal

	warnings warnings
}

// queues maps a weak.Pointer to a pool to its *queue.
var queues sync.Map //nolint:gochecknoglobals // the users of a queue have nothing in common but their pool

// queueOf returns the queue of the pool. It creates one at the first call, which lasts until the pool is collected.
func queueOf(pool *pgxpool.Pool) *queue {
	key := weak.Make(pool)
	value, exists := queues.Load(key)
	if !exists {
		value, exists = queues.LoadOrStore(key, newQueue(pool.Stat().MaxConns()))
		if !exists { // Otherwise another goroutine was quicker, and has added the cleanup.
			runtime.AddCleanup(pool, queues.Delete, any(key))
		}
	}

	q, _ := value.(*queue)
	return q
}

func newQueue(maxConns int32) *queue {
	return &queue{
		heads:          [kinds]semaphore{make(semaphore, 1), make(semaphore, 1)},
		slotLeft:       make(signal, 1),
		waitingRecords: make(semaphore, maxConns),
		recordEnded:    make(signal, 1),
	}
}

// semaphore gives its permits in the order of arrival.
type semaphore chan struct{}

// acquire waits for a permit. It returns false if ctx ends first.
func (s semaphore) acquire(ctx context.Context) bool {
	select {
	case s <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (s semaphore) release() { <-s }

// signal wakes whoever has waited longest, or else the next one that waits.
type signal chan struct{}

func (s signal) notify() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// await returns at a notification, after d, or when ctx ends.
func (s signal) await(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()

	select {
	case <-s:
	case <-timer.C:
	case <-ctx.Done():
	}
}

package poolqueue

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

// Kind says what a slot is for.
type Kind int

// The kinds of slots.
const (
	Boot Kind = iota // a pass for which readiness waits; it takes its connections itself
	Work             // a transaction that runs a function of the application
	kinds
)

// Slot is the right to one connection of a pool. It is not safe for concurrent use.
type Slot struct {
	pool  *pgxpool.Pool
	queue *queue
	kind  Kind
	kept  *Conn // until the work takes it; in the pool, the next work could borrow it as its second one
}

// Enter waits for a slot, and logs a long wait. It fails only if ctx ends.
func Enter(ctx context.Context, pool *pgxpool.Pool, kind Kind) (*Slot, error) {
	defer WarnOfWait(ctx, pool)()
	s := &Slot{pool: pool, queue: queueOf(pool), kind: kind}
	if head := s.queue.heads[kind]; head.acquire(ctx) {
		defer head.release()
	}
	for ctx.Err() == nil {
		isGiven, rest := s.try(ctx)
		if isGiven {
			return s, nil
		}
		s.queue.left.await(ctx, rest)
	}
	return nil, errEnded(ctx)
}

func errEnded(ctx context.Context) error {
	return fmt.Errorf("leader: wait for room in the pool: %w", ctx.Err())
}

// try gives the slot, or returns how long to rest before the next try.
func (s *Slot) try(ctx context.Context) (isGiven bool, rest time.Duration) {
	if boots := s.queue.heads[Boot]; s.kind == Work { // for each try, work queues behind the boot passes
		if !boots.acquire(ctx) {
			return false, 0
		}
		defer boots.release()
	}
	if s.need() > int(s.pool.Stat().MaxConns()-s.queue.slots[Work].Load()) {
		return false, longestHold
	}
	need := s.need
	if s.unused() >= need() { // a pool with room needs no proof, but it can fill up during a login
		need = func() int { return max(s.own(), s.need()-s.unused()) }
	}
	conns, rest := borrow(ctx, s.pool, need)
	if isGiven = rest == 0 && ctx.Err() == nil; isGiven {
		s.queue.slots[s.kind].Add(1)
		if s.kind == Work && len(conns) > 0 {
			s.kept, conns = conns[0], conns[1:]
		}
	}
	release(conns)
	return isGiven, rest
}

// need returns how many connections the pool must be able to lend at once. That number can rise or fall during a try.
// Several records count as other work, because a lock on their table can hold them up.
func (s *Slot) need() int {
	if boots := s.queue.slots[Boot].Load(); boots+s.queue.slots[Work].Load() > 0 || s.queue.runningRecords.Load() > 1 {
		return 2 + int(boots) // each boot pass may yet take one
	}
	return s.own()
}

// own returns how many connections the slot keeps.
func (s *Slot) own() int { return [kinds]int{Boot: 0, Work: 1}[s.kind] }

// unused returns how many connections the pool has idle, or may still open.
func (s *Slot) unused() int {
	stat := s.pool.Stat()
	return int(stat.MaxConns() - stat.AcquiredConns() - stat.ConstructingConns())
}

// Leave gives the slot up. The slot can be nil.
func (s *Slot) Leave() {
	if s == nil {
		return
	}
	if s.kept != nil {
		s.kept.Release(0)
	}
	s.queue.slots[s.kind].Add(-1)
	s.queue.left.notify()
}

// AcquireWithin returns the connection that the slot has kept, or else borrows one. It logs a long wait. If the pool's
// login or ping gets no answer within limit, it returns an error that wraps [ErrNoAnswer].
func (s *Slot) AcquireWithin(ctx context.Context, limit time.Duration) (*Conn, error) {
	if conn := s.takeKept(); conn != nil {
		return conn, nil
	}
	defer WarnOfWait(ctx, s.pool)()
	return acquireWithin(ctx, s.pool, limit)
}

// Acquire is [Slot.AcquireWithin] without a limit. The slot can be nil.
func Acquire(ctx context.Context, pool *pgxpool.Pool, s *Slot) (*Conn, error) {
	if conn := s.takeKept(); conn != nil {
		return conn, nil
	}
	defer WarnOfWait(ctx, pool)()
	return acquire(ctx, pool)
}

func (s *Slot) takeKept() (conn *Conn) {
	if s != nil {
		conn, s.kept = s.kept, nil
	}
	return conn
}

// Keep makes the next Release of conn leave it with the slot, if it is still usable. The slot can be nil.
func (s *Slot) Keep(conn *Conn) {
	if s != nil {
		conn.keptBy = s
	}
}

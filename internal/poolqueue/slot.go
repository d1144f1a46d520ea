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

	// kept is the slot's connection while the work does not use it. If it went back to the pool, the next work could
	// borrow it as its second one.
	kept *Conn
}

// Enter waits for a slot, and logs a long wait. It fails only if ctx ends.
func Enter(ctx context.Context, pool *pgxpool.Pool, kind Kind) (*Slot, error) {
	stopWarning := WarnOfWait(ctx, pool)
	defer stopWarning()

	s := &Slot{pool: pool, queue: queueOf(pool), kind: kind}
	head := s.queue.heads[kind]
	if !head.acquire(ctx) {
		return nil, errEnded(ctx)
	}
	defer head.release()

	for ctx.Err() == nil {
		v := s.try(ctx)
		if v.isGranted {
			return s, nil
		}
		s.queue.slotLeft.await(ctx, v.rest)
	}
	return nil, errEnded(ctx)
}

func errEnded(ctx context.Context) error {
	return fmt.Errorf("leader: wait for room in the pool: %w", ctx.Err())
}

// try asks the pool once, and takes the slot if the pool has room for it.
func (s *Slot) try(ctx context.Context) verdict {
	// Work queues behind the boot passes for each try, so that they go first even if they came later.
	if s.kind == Work {
		boots := s.queue.heads[Boot]
		if !boots.acquire(ctx) {
			return refusedFor(0)
		}
		defer boots.release()
	}

	if s.need() > s.notHeldByWork() {
		return refusedFor(longestHold) // Asking would be in vain until other work leaves.
	}

	conns, v := borrow(ctx, s.pool, s.proof())
	if !v.isGranted {
		return v
	}
	if ctx.Err() != nil { // The requests may have failed only for that reason.
		release(conns)
		return refusedFor(0)
	}

	s.take(conns)
	return granted()
}

// need returns how many connections the pool must be able to lend at once. That number can rise or fall during a try.
// Several records count as other work, because a lock on their table can hold them up.
func (s *Slot) need() int {
	boots := int(s.queue.given[Boot].Load())
	isAlone := boots == 0 && s.queue.given[Work].Load() == 0 && s.queue.runningRecords.Load() <= 1
	if isAlone {
		return s.own()
	}

	// One connection is for this work, and one stays free. Each boot pass may yet take one.
	return 2 + boots
}

// own returns how many connections the slot keeps. A boot pass takes its connections itself.
func (s *Slot) own() int {
	if s.kind == Boot {
		return 0
	}
	return 1
}

// notHeldByWork returns the most connections that the pool could lend while the running work keeps its own.
func (s *Slot) notHeldByWork() int {
	return int(s.pool.Stat().MaxConns() - s.queue.given[Work].Load())
}

// proof returns a function that says how many connections the slot must really borrow.
func (s *Slot) proof() func() int {
	if s.unused() < s.need() {
		return s.need
	}

	// A pool with room needs no proof, but it can fill up during a login.
	return func() int { return max(s.own(), s.need()-s.unused()) }
}

// unused returns how many connections the pool has idle, or may still open.
func (s *Slot) unused() int {
	stat := s.pool.Stat()
	return int(stat.MaxConns() - stat.AcquiredConns() - stat.ConstructingConns())
}

// take counts the slot as given. It keeps the slot's own connection, if the pool has lent one, and returns the others.
func (s *Slot) take(conns []*Conn) {
	s.queue.given[s.kind].Add(1)

	if s.kind == Work && len(conns) > 0 {
		s.kept = conns[0]
		conns = conns[1:]
	}
	release(conns)
}

// AcquireWithin returns the connection that the slot has kept, or else borrows one. It logs a long wait. If the pool's
// login or ping gets no answer within limit, it returns an error that wraps [ErrNoAnswer].
func (s *Slot) AcquireWithin(ctx context.Context, limit time.Duration) (*Conn, error) {
	if s.hasKept() {
		return s.takeKept(), nil
	}

	stopWarning := WarnOfWait(ctx, s.pool)
	defer stopWarning()
	return acquireWithin(ctx, s.pool, limit)
}

// Acquire is [Slot.AcquireWithin] without a limit. The slot can be nil.
func Acquire(ctx context.Context, pool *pgxpool.Pool, s *Slot) (*Conn, error) {
	if s.hasKept() {
		return s.takeKept(), nil
	}

	stopWarning := WarnOfWait(ctx, pool)
	defer stopWarning()
	return acquire(ctx, pool)
}

func (s *Slot) hasKept() bool { return s != nil && s.kept != nil }

func (s *Slot) takeKept() *Conn {
	conn := s.kept
	s.kept = nil
	return conn
}

// Keep makes the next Release of conn leave it with the slot, if it is still usable. The slot can be nil.
func (s *Slot) Keep(conn *Conn) {
	if s != nil {
		conn.keptBy = s
	}
}

// Leave gives the slot up. The slot can be nil.
func (s *Slot) Leave() {
	if s == nil {
		return
	}

	if s.hasKept() {
		s.kept.Release(0)
	}
	s.queue.given[s.kind].Add(-1)
	s.queue.slotLeft.notify()
}

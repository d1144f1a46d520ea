// Package room decides when background work may take a connection of the service's pool.
//
// Work first waits for a [Place], and then takes one connection at a time. The rules are in [room.next]:
//
//  1. A place is given only if a connection stays free, beside those that others hold or that have a place. So work
//     that needs a second connection finishes, and so do the service's requests.
//  2. If nobody has a place, one is given however full the pool is.
//  3. Boot passes go first, and all others in the order of arrival.
//  4. One record at a time may pass work that has the places. Work can take hours, and must not keep other jobs from
//     starting or from storing their results. A record is one short transaction, and needs no second connection.
package room

import (
	"container/list"
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"
	"weak"

	"github.com/jackc/pgx/v5/pgxpool"
)

// lookEvery is how often a room with a queue looks at its pool, which does not tell when a connection comes back.
const lookEvery = 20 * time.Millisecond

// Kind says what a place is for.
type Kind int

// The kinds of places.
const (
	Boot   Kind = iota // a pass for which readiness waits; it takes its connections itself
	Work               // a transaction that runs a function of the application
	Record             // statements of the library
	kinds
)

// room is the state of one pool. It refers to the pool only through its places, so a closed pool can be collected.
type room struct {
	mu       sync.Mutex       // guards the fields below, and those of the places
	queues   [kinds]list.List // of *Place
	arrivals uint64
	given    []*Place
	willLook bool
	warned   time.Time
}

// rooms has the *room of each weak.Pointer to a pool.
var rooms sync.Map //nolint:gochecknoglobals // the users of a room have nothing in common but their pool

func roomOf(pool *pgxpool.Pool) *room {
	key := weak.Make(pool)
	value, exists := rooms.Load(key)
	if !exists {
		if value, exists = rooms.LoadOrStore(key, &room{}); !exists {
			runtime.AddCleanup(pool, rooms.Delete, any(key))
		}
	}
	r, _ := value.(*room)
	return r
}

// Place is the right to one connection of a pool.
type Place struct {
	pool    *pgxpool.Pool
	room    *room
	kind    Kind
	arrival uint64
	queued  *list.Element
	isGiven chan struct{}
	conn    *Conn // unless it is nil, the pool counts this place among its acquired connections
}

// Enter waits for a place, and logs a long wait. It fails only if ctx ends.
func Enter(ctx context.Context, pool *pgxpool.Pool, kind Kind) (*Place, error) {
	r := roomOf(pool)
	p := &Place{pool: pool, room: r, kind: kind, isGiven: make(chan struct{})}
	r.change(pool, func() {
		r.arrivals++
		p.arrival, p.queued = r.arrivals, r.queues[kind].PushBack(p)
	})
	defer WarnOfWait(ctx, pool)()
	select {
	case <-p.isGiven:
		return p, nil
	case <-ctx.Done():
		p.Leave()
		return nil, fmt.Errorf("leader: wait for room in the pool: %w", ctx.Err())
	}
}

// Leave gives the place up. The place can be nil.
func (p *Place) Leave() {
	if p == nil {
		return
	}
	r := p.room
	r.change(p.pool, func() {
		r.queues[p.kind].Remove(p.queued)
		r.given = slices.DeleteFunc(r.given, func(other *Place) bool { return other == p })
	})
}

// change calls fn under the mutex, and then gives all the places that the rules allow.
func (r *room) change(pool *pgxpool.Pool, fn func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	fn()
	for p := r.next(); p != nil; p = r.next() {
		r.queues[p.kind].Remove(p.queued)
		r.given = append(r.given, p)
		close(p.isGiven)
	}
	if r.first() != nil && !r.willLook {
		r.willLook = true
		time.AfterFunc(lookEvery, func() { r.change(pool, func() { r.willLook = false }) })
	}
}

// next returns who may have a place now, or nil.
func (r *room) next() *Place {
	switch first := r.first(); {
	case first == nil, len(r.given) == 0, r.free(first.pool) > 1:
		return first
	case slices.ContainsFunc(r.given, func(p *Place) bool { return p.kind == Record }):
		return nil
	default:
		return r.head(Record)
	}
}

// first returns whose turn it is, or nil if nobody waits.
func (r *room) first() *Place {
	switch boot, work, record := r.head(Boot), r.head(Work), r.head(Record); {
	case boot != nil:
		return boot
	case record == nil, work != nil && work.arrival < record.arrival:
		return work
	default:
		return record
	}
}

func (r *room) head(kind Kind) (p *Place) {
	if front := r.queues[kind].Front(); front != nil {
		p, _ = front.Value.(*Place)
	}
	return p
}

// free counts the connections that nobody has or was promised. It may count too few, but never too many.
func (r *room) free(pool *pgxpool.Pool) int32 {
	stat := pool.Stat()
	free := stat.MaxConns() - stat.AcquiredConns() - stat.ConstructingConns()
	for _, p := range r.given {
		if p.conn == nil {
			free--
		}
	}
	return free
}

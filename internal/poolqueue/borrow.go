package poolqueue

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/catch"
)

const (
	// The first connection may be the pool's last, so it is held only for a while. Where requests are slow, connections
	// come back far apart. So the hold is half of the wait for the first connection, within these limits.
	shortestHold = 10 * time.Millisecond
	longestHold  = time.Second

	// restsPerHold leaves the last connection to the service for most of the time.
	restsPerHold = 4

	// answerWithin limits a login or a ping, because all other work waits meanwhile.
	answerWithin = 5 * time.Second
)

// verdict says whether work may begin.
type verdict struct {
	isGranted bool
	rest      time.Duration // after a refusal, the time until the next try
}

func granted() verdict { return verdict{isGranted: true} }

func refusedFor(rest time.Duration) verdict { return verdict{rest: rest} }

// borrow asks the pool for several connections together. If it has need() of them at the same moment, it returns them.
// Otherwise it gives them back, and says how long to rest. It calls need again at each step, because other work can
// come or go meanwhile.
//
// A request that fails counts as granted, even after the hold. The work then runs on a connection that the pool has, or
// meets the error itself and reports it.
//
// The end of the hold cancels no request, because pgx closes a connection whose hook fails. A request ends only after
// answerWithin. If the pool is full then, it is made again, and so moves to the end of the pool's queue.
func borrow(ctx context.Context, pool *pgxpool.Pool, need func() int) ([]*Conn, verdict) {
	begin := time.Now()
	count := need()
	if count == 0 {
		return nil, granted()
	}

	requests := sendRequests(ctx, pool, count)
	requests.awaitFirst()

	hold := min(max(time.Since(begin)/2, shortestHold), longestHold)
	requests.awaitEnough(need, hold)

	if requests.answered >= need() {
		go requests.releaseLate() // Some are still open if other work has left meanwhile.
		return requests.lent, granted()
	}

	release(requests.lent)
	failed := requests.releaseLate() // Without this wait, each try would begin another login.
	if failed > 0 && requests.answered+failed >= need() {
		return nil, granted()
	}
	return nil, refusedFor(restsPerHold * hold)
}

// requests are those that one call of borrow has sent to the pool.
type requests struct {
	answers  chan answer
	sent     int
	answered int     // until the end of the hold, failures included
	lent     []*Conn // until the end of the hold
}

// answer is the result of one request.
type answer struct {
	conn      *Conn
	hasFailed bool // by an error, or by a panic of the pool's hooks
}

func sendRequests(ctx context.Context, pool *pgxpool.Pool, count int) *requests {
	answers := make(chan answer, count)
	for range count {
		go func() { answers <- ask(ctx, pool) }()
	}
	return &requests{answers: answers, sent: count}
}

// ask drops the cause of a failure, because the work meets it again if it lasts.
func ask(ctx context.Context, pool *pgxpool.Pool) answer {
	var conn *Conn
	_, _ = catch.Call(func() error {
		conn, _ = acquireWithin(ctx, pool, answerWithin)
		return nil
	})
	return answer{conn: conn, hasFailed: conn == nil}
}

// awaitFirst needs no limit, because no connection is held yet.
func (r *requests) awaitFirst() { r.accept(<-r.answers) }

// awaitEnough waits until need() requests are answered, but at most for hold.
func (r *requests) awaitEnough(need func() int, hold time.Duration) {
	timer := time.NewTimer(hold)
	defer timer.Stop()

	for r.answered < need() {
		select {
		case a := <-r.answers:
			r.accept(a)
		case <-timer.C:
			return
		}
	}
}

func (r *requests) accept(a answer) {
	r.answered++
	if !a.hasFailed {
		r.lent = append(r.lent, a.conn)
	}
}

// releaseLate waits for the requests that are still open, and gives their connections back at once. It returns how many
// of them have failed.
func (r *requests) releaseLate() (failed int) {
	for range r.sent - r.answered {
		late := <-r.answers
		if late.hasFailed {
			failed++
		} else {
			late.conn.Release(0)
		}
	}
	return failed
}

func release(conns []*Conn) {
	for _, conn := range conns {
		conn.Release(0)
	}
}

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
	shortestHold, longestHold = 10 * time.Millisecond, time.Second

	// restsPerHold leaves the last connection to the service for most of the time.
	restsPerHold = 4

	// answerWithin limits a login or a ping, because all other work waits meanwhile.
	answerWithin = 5 * time.Second
)

// borrow asks the pool for several connections together. If it has need() of them at the same moment, it returns them.
// Otherwise it gives them back, and returns how long to rest.
//
// A request that fails counts as granted, even after the hold. The work then runs on a connection that the pool has, or
// meets the error itself and reports it.
//
// The end of the hold cancels no request, because pgx closes a connection whose hook fails. A request ends only after
// answerWithin. If the pool is full then, it is made again, and so moves to the end of the pool's queue.
func borrow(ctx context.Context, pool *pgxpool.Pool, need func() int) (conns []*Conn, rest time.Duration) {
	begin, asked := time.Now(), need()
	if asked == 0 {
		return nil, 0
	}
	answers := make(chan *Conn, asked)
	for range asked {
		go ask(ctx, pool, answers)
	}
	conns = appendLent(conns, <-answers)
	pending, hold := asked-1, min(max(time.Since(begin)/2, shortestHold), longestHold)
	timer := time.NewTimer(hold)
	defer timer.Stop()
	for isOver := false; !isOver && asked-pending < need(); {
		select {
		case conn := <-answers:
			conns, pending = appendLent(conns, conn), pending-1
		case <-timer.C:
			isOver = true
		}
	}
	if asked-pending >= need() {
		go releaseAnswers(answers, pending) // there are some if other work has left meanwhile
		return conns, 0
	}
	release(conns)
	// Without this wait, each try would begin another login.
	if failed := releaseAnswers(answers, pending); failed > 0 && asked-pending+failed >= need() {
		return nil, 0
	}
	return nil, restsPerHold * hold
}

// ask sends a connection, or nil after an error or a panic of the pool's hooks.
func ask(ctx context.Context, pool *pgxpool.Pool, answers chan<- *Conn) {
	var conn *Conn
	_, _ = catch.Call(func() error { conn, _ = acquireWithin(ctx, pool, answerWithin); return nil })
	answers <- conn
}

func appendLent(conns []*Conn, conn *Conn) []*Conn {
	if conn == nil {
		return conns
	}
	return append(conns, conn)
}

func releaseAnswers(answers <-chan *Conn, count int) (failed int) {
	for range count {
		if conn := <-answers; conn != nil {
			conn.Release(0)
		} else {
			failed++
		}
	}
	return failed
}

func release(conns []*Conn) {
	for _, conn := range conns {
		conn.Release(0)
	}
}

package testapp

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
)

// Point is a place in the job at which a fault strikes.
type Point string

// At all points but Anywhere, the job has locked its row.
const (
	InTransaction Point = "inside the transaction"
	AfterGuard    Point = "between guard and commit"
	InCommit      Point = "during the commit"
	Anywhere      Point = "at any moment" // the job is not held, and is mostly between two passes
)

// Points returns all points.
func Points() []Point { return []Point{InTransaction, AfterGuard, InCommit, Anywhere} }

// Hold waits until a job has reached the point, and keeps it there until the first call of release. It fails if none
// arrives within the timeout.
func (s *Service) Hold(ctx context.Context, p Point, timeout time.Duration) (release func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	switch p {
	case Anywhere:
		release = func() {}
	case InCommit:
		release, err = s.holdInServer(ctx)
	default:
		released := make(chan struct{})
		select {
		case s.holds[p] <- released:
			release = func() { close(released) }
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	if err != nil {
		return nil, fmt.Errorf("testapp: hold the job %s: %w", p, err)
	}
	return sync.OnceFunc(release), nil
}

// Tracer returns the tracer that the pool of the job needs for [AfterGuard]. A wrapper around the pool would make
// BeginFunc take another path than it does for users.
func (a Address) Tracer() pgx.QueryTracer { return tracer{a} }

type tracer struct{ service Address }

func (t tracer) TraceQueryStart(ctx context.Context, _ *pgx.Conn, query pgx.TraceQueryStartData) context.Context {
	if query.SQL == "commit" {
		_ = t.service.reach(ctx, AfterGuard) // without an answer, Hold and the write to the store fail
	}
	return ctx
}

func (tracer) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

// reach waits while the test holds the job at this point.
func (a Address) reach(ctx context.Context, p Point) error {
	return a.post(context.WithoutCancel(ctx), "/reach/"+string(p))
}

// reach answers when the job may go on.
func (s *Service) reach(_ http.ResponseWriter, r *http.Request) {
	select {
	case released := <-s.holds[Point(r.PathValue("point"))]:
		<-released
	default:
	}
}

// holdInServer takes the lock that the trigger needs, and waits until a commit waits for it.
func (s *Service) holdInServer(ctx context.Context) (release func(), err error) {
	conn, err := pgx.Connect(ctx, s.dsn)
	if err != nil {
		return nil, err
	}
	release = func() { _ = conn.Close(context.WithoutCancel(ctx)) } // waits for no answer
	_, err = conn.Exec(ctx, "SELECT pg_advisory_lock($1)", s.Address.Row)
	for waits := false; err == nil && !waits; {
		pause(ctx, 10*time.Millisecond)
		err = conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_locks
			WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid)))`).Scan(&waits)
	}
	if err != nil {
		release()
		return nil, err
	}
	return release, nil
}

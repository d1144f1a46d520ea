package poolqueue_test

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/poolqueue"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// record is a third kind for [rig.enter].
const record poolqueue.Kind = -1

// rig has a pool on a scripted server, and work that keeps its slot until it is told to leave.
type rig struct {
	t      *testing.T
	client *leadertest.Client
	pool   *pgxpool.Pool
	logins atomic.Int32
	logs   logtest.Lines
	given  chan string
	leaves map[string]context.CancelFunc
}

func newRig(t *testing.T, size int32, options ...func(*pgxpool.Config)) *rig {
	t.Helper()
	r := &rig{t: t, given: make(chan string, 100), leaves: map[string]context.CancelFunc{}}
	r.client = leadertest.NewServer(t).Client("a")
	r.pool = r.client.Pool(t, append(options, func(c *pgxpool.Config) {
		c.MaxConns = size
		c.BeforeConnect = func(context.Context, *pgx.ConnConfig) error { r.logins.Add(1); return nil }
	})...)
	return r
}

// hold takes a connection for the service.
func (r *rig) hold() (release func()) {
	conn, err := r.pool.Acquire(r.t.Context())
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(conn.Release)
	return conn.Release
}

// request returns how long a request has waited for its connection.
func (r *rig) request(takes time.Duration) (waited time.Duration) {
	ctx, cancel := context.WithTimeout(r.t.Context(), time.Hour)
	defer cancel()
	begin := time.Now()
	conn, err := r.pool.Acquire(ctx)
	if waited = time.Since(begin); err == nil {
		sleep(r.t.Context(), takes)
		conn.Release()
	}
	return waited
}

// keepFull lets clients send one request after another. Each takes about that long.
func (r *rig) keepFull(clients int, takes time.Duration) {
	for range clients {
		go func() {
			for r.t.Context().Err() == nil {
				r.request(takes*3/4 + rand.N(takes/2))
			}
		}()
	}
	time.Sleep(10 * takes)
}

func sleep(ctx context.Context, d time.Duration) {
	waiting, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	<-waiting.Done()
}

// named returns a context whose waits are logged in the rig.
func (r *rig) named(name string) context.Context {
	return termctx.WithWork(r.t.Context(), name, slog.New(&r.logs))
}

func (r *rig) enter(kind poolqueue.Kind, names ...string) {
	for _, name := range names {
		ctx, leave := context.WithCancel(r.named(name))
		r.leaves[name] = leave
		if kind == record {
			go r.record(ctx, name)
		} else {
			go r.work(ctx, kind, name)
		}
		synctest.Wait()
	}
}

func (r *rig) work(ctx context.Context, kind poolqueue.Kind, name string) {
	slot, err := poolqueue.Enter(ctx, r.pool, kind)
	if err != nil {
		return
	}
	defer slot.Leave()
	r.given <- name
	if kind == poolqueue.Work {
		if conn, err := slot.AcquireWithin(ctx, time.Second); err == nil {
			defer conn.Release(0)
		}
	}
	<-ctx.Done()
}

func (r *rig) record(ctx context.Context, name string) {
	if conn, err := poolqueue.AcquireForRecord(ctx, r.pool, time.Minute); err == nil {
		defer conn.Release(0)
		r.given <- name
		<-ctx.Done()
	}
}

// want fails the test unless exactly these get a slot within a second.
func (r *rig) want(names ...string) {
	r.t.Helper()
	r.wantWithin(time.Second, names...)
}

func (r *rig) wantWithin(d time.Duration, names ...string) {
	r.t.Helper()
	time.Sleep(d)
	var got []string
	for len(r.given) > 0 {
		got = append(got, <-r.given)
	}
	if !slices.Equal(got, names) {
		r.t.Errorf("slots for %q, want %q", got, names)
	}
}

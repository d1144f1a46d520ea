package room_test

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/room"
	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// rig has a pool on a scripted server, and work that keeps its place until it is told to leave.
type rig struct {
	t      *testing.T
	pool   *pgxpool.Pool
	logs   logtest.Lines
	given  chan string
	leaves map[string]context.CancelFunc
}

func newRig(t *testing.T, size int32) *rig {
	t.Helper()
	pool := leadertest.NewServer(t).Client("a").Pool(t, func(c *pgxpool.Config) { c.MaxConns = size })
	return &rig{t: t, pool: pool, given: make(chan string, 100), leaves: map[string]context.CancelFunc{}}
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

func (r *rig) enter(kind room.Kind, names ...string) {
	for _, name := range names {
		ctx, leave := context.WithCancel(termctx.WithWork(r.t.Context(), name, slog.New(&r.logs)))
		r.leaves[name] = leave
		go func() {
			place, err := room.Enter(ctx, r.pool, kind)
			if err != nil {
				return
			}
			defer place.Leave()
			r.given <- name
			if kind != room.Boot {
				if conn, err := place.AcquireWithin(ctx, time.Second); err == nil {
					defer conn.Release(0)
				}
			}
			<-ctx.Done()
		}()
		synctest.Wait()
	}
}

// want fails the test unless exactly these get a place within a second.
func (r *rig) want(names ...string) {
	r.t.Helper()
	time.Sleep(time.Second)
	var got []string
	for len(r.given) > 0 {
		got = append(got, <-r.given)
	}
	if !slices.Equal(got, names) {
		r.t.Errorf("places for %q, want %q", got, names)
	}
}

// S9: One connection stays free beside those of the service. Boot passes go first, and the others as they came.
func TestPlacesLeaveAConnectionFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 4)
		release := r.hold()
		r.enter(room.Work, "a", "b", "c", "gives up", "d")
		r.enter(room.Boot, "boot")
		r.want("a", "b")
		release()
		r.want("boot")
		r.leaves["gives up"]()
		r.want()
		r.leaves["boot"]()
		r.want("c")
		r.leaves["a"]()
		r.want("d")
	})
}

// S9: One place is given however full the pool is, and one record passes work that lasts.
func TestOneMayAlwaysRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 3)
		r.hold()
		r.hold()
		r.enter(room.Work, "a", "b")
		r.enter(room.Record, "x", "y", "z")
		r.want("a", "x")
		r.leaves["x"]()
		r.want("y")
		r.leaves["a"]()
		r.want()
		r.leaves["y"]()
		time.Sleep(time.Second)
		if n := len(r.given); n != 2 {
			t.Errorf("%d places, want those of b and z", n)
		}
	})
}

// S9: A full pool is no failure, however long it lasts, and logs one line for all that wait.
func TestFullPoolLogsOneLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 1)
		release := r.hold()
		r.enter(room.Record, "a", "b", "c", "d")
		time.Sleep(10 * time.Minute)
		release()
		r.want("a")
		if lines := r.logs.With(""); len(lines) != 1 || r.pool.Stat().AcquiredConns() != 1 {
			t.Errorf("%d connections in use; log: %q", r.pool.Stat().AcquiredConns(), lines)
		}
	})
}

// S9: A wait that begins soon after a warning is logged too.
func TestLaterWaitGetsTheNextLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 1)
		r.hold()
		r.enter(room.Record, "early")
		time.Sleep(time.Minute)
		r.enter(room.Work, "late", "later")
		time.Sleep(time.Hour)
		if lines := r.logs.With(""); len(lines) != 2 {
			t.Errorf("log: %q", lines)
		}
	})
}

package background_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// R37: A drain says at once for which work it waits.
func TestDrainNamesItsWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, background.Config{Pool: leadertest.NewServer(t).Client("a").Pool(t)})
		long := func(ctx context.Context) error { return sleep(ctx, time.Hour) }
		r.Every("long", time.Minute, long)
		r.Every("quick", time.Minute, nothing)
		r.WhileLeader("self-paced", long)
		r.WhileLeader("batch", func(ctx context.Context) error { _, err := r.Do(ctx, long); return err })
		r.run(t)
		synctest.Sleep(time.Second)
		_ = r.stop()
		if lines := r.logs.With("limit=20s work=[batch long]"); len(lines) != 2 || !strings.Contains(lines[0], "waits for") {
			t.Errorf("%q", r.logs.With(""))
		}
	})
}

// R40: A leader yields if its only work is self-paced and fails on the closed pool.
func TestLeaderWithAClosedPoolYieldsForSelfPacedWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := leadertest.NewServer(t).Client("a").Pool(t)
		r := newReplica(t, background.Config{Pool: pool})
		r.WhileLeader("consumer", func(ctx context.Context) error { pool.Close(); return pool.Ping(ctx) })
		r.run(t)
		synctest.Sleep(time.Minute)
		if len(r.logs.With("leader yields")) == 0 {
			t.Errorf("%q", r.logs.With("leader"))
		}
	})
}

func TestEachStopLogsItsCause(t *testing.T) {
	const stopped = "INFO background work has stopped"
	ignoreContext := func(context.Context) error { time.Sleep(time.Minute); return nil }

	for _, c := range []struct {
		name, election string
		lasts          time.Duration // the context of Run
		cause          error
		work           func(context.Context) error
		want           string
	}{
		{"context of the start-up", "", time.Second, nil, nothing, " cause=" + context.DeadlineExceeded.Error()},
		{"context that has ended", "", 0, errBroken, nothing, " cause=broken"},
		{"named election", "billing", time.Second, errBroken, nothing, " cause=broken election=billing"},
		{"work that goes on", "", time.Second, errBroken, ignoreContext, " only in part cause=broken"},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newReplica(t, background.Config{Pool: leadertest.NewServer(t).Client("a").Pool(t), Election: c.election})
			r.Everywhere("sample", c.work)
			ctx, cancel := context.WithTimeoutCause(t.Context(), c.lasts, c.cause)
			defer cancel()

			err := r.Run(ctx)
			lines := r.logs.With("")
			if len(r.logs.With(stopped)) != 1 || lines[len(lines)-1] != stopped+c.want {
				t.Errorf("%s: want %q as the last line: %q", c.name, stopped+c.want, lines)
			}
			if err == nil && !slices.Equal(lines, r.logs.With("INFO")) {
				t.Errorf("%s: a clean stop logs above INFO: %q", c.name, lines)
			}

			synctest.Sleep(time.Minute) // until the work has ended
		})
	}
}

func TestDrainWithoutAUnitIsLogged(t *testing.T) {
	for drain, want := range map[time.Duration]int{60: 1, 60_000: 1, time.Millisecond: 0, time.Minute: 0, 0: 0, -1: 0} {
		r := newReplica(t, background.Config{Leader: &leadertest.Elector{}, Drain: drain})
		warnings := r.logs.With("WARN background leader has a very short Drain drain=" + drain.String() + " hint=")
		if len(warnings) != want || len(r.logs.With("")) != want {
			t.Errorf("a Drain of %v logs %q", drain, r.logs.With(""))
		}
	}
}

package loop_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/loop"
	"github.com/plexsphere/leader-exporter/schedule"
	"github.com/plexsphere/leader-exporter/worker"
)

// checkInterval is the CheckInterval of the electors.
const checkInterval = 5 * time.Second

// replica is an elector and three loops under a supervisor, on the scripted server.
type replica struct {
	*rig
	elector    *leader.Elector
	supervisor *worker.Supervisor
	tickers    []*loop.Ticker

	calls, active atomic.Int32 // calls of all loops
	breaks        atomic.Bool  // makes the worker "breaks" fail
}

func newReplica(t *testing.T, server *leadertest.Server, name string) *replica {
	t.Helper()
	r := &replica{rig: newRig()}
	logger := slog.New(r.logs)
	var err error
	r.elector, err = leader.New(leader.Config{
		Pool: server.Client(name).Pool(t), CheckInterval: checkInterval, Logger: logger, Registerer: r.registry,
	})
	if err != nil {
		t.Fatal(err)
	}
	r.supervisor, err = worker.New(worker.Config{
		Logger: logger, Registerer: r.registry, MinBackoff: time.Second, Restarts: 2, Window: time.Minute,
		OnExhausted: func(ctx context.Context, _ string, _ error) {
			if err := r.elector.StepDown(ctx, time.Hour); err != nil {
				t.Error(err)
			}
		},
	})
	add := func(name string, run func(context.Context) error) {
		err = errors.Join(err, r.supervisor.Add(name, run))
	}
	add("background-leader", r.elector.Run)
	for _, name := range []string{"one", "two"} {
		ticker, tickerErr := loop.NewTicker(r.loop(name), func(context.Context) error {
			defer r.call(t)()
			time.Sleep(time.Second)
			return nil
		})
		err = errors.Join(err, tickerErr)
		r.tickers = append(r.tickers, ticker)
		add(name, ticker.Run)
	}
	paced, pacedErr := loop.NewWhileLeader(r.loop("paced"), func(ctx context.Context) error {
		defer r.call(t)()
		<-ctx.Done()
		return ctx.Err()
	})
	err = errors.Join(err, pacedErr)
	add("paced", paced.Run)
	add("breaks", func(ctx context.Context) error {
		for ctx.Err() == nil {
			if r.breaks.Load() {
				return errBroken
			}
			time.Sleep(time.Second)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *replica) loop(name string) loop.Config {
	return loop.Config{
		Name: name, Every: 10 * time.Second, Leader: r.elector, Logger: slog.New(r.logs), Registerer: r.registry,
	}
}

// call counts a call. It fails the test if there are more calls at once than loops.
func (r *replica) call(t *testing.T) (end func()) {
	r.calls.Add(1)
	if n := r.active.Add(1); n > 3 {
		t.Errorf("%d calls of three loops at once", n)
	}
	return func() { r.active.Add(-1) }
}

// requireReady fails the test unless all probes pass.
func (r *replica) requireReady(t *testing.T) {
	t.Helper()
	for _, ticker := range r.tickers {
		if err := ticker.Ready(t.Context()); err != nil {
			t.Error(err)
		}
	}
}

// T21: A standby runs no loop and logs nothing. Its probes pass, and it stops without a log line.
func TestStandbyRunsNoLoops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		first, second := newReplica(t, server, "first"), newReplica(t, server, "second")
		first.requireReady(t) // before any election result
		first.run(t, first.supervisor.Run)
		synctest.Wait()
		second.run(t, second.supervisor.Run)
		synctest.Sleep(time.Hour)
		second.requireReady(t)
		second.stop()
		if err := <-second.returned; err != nil || second.calls.Load() != 0 {
			t.Errorf("Run = %v after %d calls on a standby", err, second.calls.Load())
		}
		term, cancel, leads := second.elector.Term(t.Context())
		defer cancel()
		if leads || term.Err() == nil {
			t.Errorf("Term = %v, %v; want an ended context", term.Err(), leads)
		}
		if lines := second.logs.With(""); len(lines) != 0 {
			t.Errorf("log %q", lines)
		}
		if first.calls.Load() == 0 {
			t.Error("the loops did not run on the leader")
		}
	})
}

// T1, T2, T9: In each of three terms, every tick runs a pass on the leader, and the self-paced loop is called once.
func TestLoopsFollowTheElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		replicas := []*replica{newReplica(t, server, "a"), newReplica(t, server, "b")}
		for _, r := range replicas {
			r.run(t, r.supervisor.Run)
			synctest.Sleep(time.Second)
		}
		const terms, ticks = 3, 5
		for term := range terms {
			i := slices.IndexFunc(replicas, func(r *replica) bool { return r.elector.IsLeader() })
			if i < 0 {
				t.Fatalf("term %d: nobody leads", term)
			}
			before := replicas[i].calls.Load()
			synctest.Sleep(ticks * 10 * time.Second)
			// two tickers, and the self-paced loop once, in the first second of its term
			if got := replicas[i].calls.Load() - before; got < 2*ticks || got > 2*ticks+1 {
				t.Errorf("term %d: %d calls on the leader, want %d, and one more", term, got, 2*ticks)
			}
			if err := replicas[i].elector.StepDown(t.Context(), 2*checkInterval); err != nil {
				t.Error(err)
			}
			synctest.Sleep(2 * checkInterval)
		}
		total := replicas[0].calls.Load() + replicas[1].calls.Load()
		if least := int32(2*ticks*terms + terms); total < least {
			t.Errorf("%d calls in all, want at least %d", total, least)
		}
	})
}

// W4: An exhausted worker can make its replica step down. Another replica takes over within one check interval.
func TestExhaustedWorkerHandsOverLeadership(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		first, second := newReplica(t, server, "first"), newReplica(t, server, "second")
		first.run(t, first.supervisor.Run)
		synctest.Wait()
		second.run(t, second.supervisor.Run)
		synctest.Sleep(time.Minute)
		if !first.elector.IsLeader() {
			t.Fatal("the first replica does not lead")
		}
		first.breaks.Store(true)
		synctest.Sleep(5 * time.Second) // one check of breaks, then two restarts with their backoffs
		for deadline := time.Now().Add(checkInterval); !second.elector.IsLeader() && time.Now().Before(deadline); {
			synctest.Sleep(time.Millisecond)
		}
		if first.elector.IsLeader() || !second.elector.IsLeader() {
			t.Errorf("first leads: %v, second leads: %v", first.elector.IsLeader(), second.elector.IsLeader())
		}
		if err := first.supervisor.Ready(t.Context()); err == nil ||
			!strings.Contains(err.Error(), `worker "breaks" has exhausted its budget`) {
			t.Errorf("Ready = %v", err)
		}
		synctest.Sleep(20 * time.Second)
		if second.calls.Load() < 3 {
			t.Errorf("%d calls on the new leader", second.calls.Load())
		}
		second.stop()
		<-second.returned
		synctest.Sleep(30 * time.Minute)
		if first.elector.IsLeader() {
			t.Error("a replica with an exhausted worker took the lock again during its cooldown")
		}
	})
}

// R16: Promlint finds no problems in the metrics of the elector, the loops and the workers.
func TestMetricsAreWellFormed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, leadertest.NewServer(t), "a")
		r.run(t, r.supervisor.Run)
		synctest.Sleep(time.Minute)
		job := schedule.Config{
			Name: "job", Spec: "@daily", Timeout: time.Hour, Pool: &pgxpool.Pool{}, Leader: r.elector, Registerer: r.registry,
		}
		if _, err := schedule.New(job, func(context.Context, time.Time) error { return nil }); err != nil {
			t.Fatal(err)
		}
		if problems, err := testutil.GatherAndLint(r.registry); err != nil || len(problems) != 0 {
			t.Errorf("promlint: %v, %v", problems, err)
		}
	})
}

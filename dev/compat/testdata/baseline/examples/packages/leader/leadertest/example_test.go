package leadertest_test

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// This test checks that a job runs on one of two replicas, and moves to the other one when the network of the first
// fails. It covers two minutes, but takes only milliseconds.
func Example() {
	var t *testing.T // the parameter of your test
	testFailover(t)
}

func testFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := leadertest.NewServer(t)
		a, b := server.Client("a"), server.Client("b")
		runsOnA := startReplica(t, a)
		synctest.Wait() // replica a leads
		runsOnB := startReplica(t, b)

		time.Sleep(time.Minute + time.Second/2) // fake time
		if runsOnA.Load() != 60 || runsOnB.Load() != 0 {
			t.Errorf("first minute: %d runs on a and %d on b, want 60 and 0", runsOnA.Load(), runsOnB.Load())
		}

		a.Cut()
		time.Sleep(2 * leader.DefaultCheckInterval) // replica a no longer leads
		before := runsOnA.Load()
		time.Sleep(time.Minute)
		if runsOnA.Load() != before || runsOnB.Load() == 0 {
			t.Errorf("after the cut: %d runs on a and %d on b, want only runs on b", runsOnA.Load()-before, runsOnB.Load())
		}
	})
}

// startReplica starts a replica with a job and returns how often the job has run.
func startReplica(t *testing.T, client *leadertest.Client) *atomic.Int64 {
	t.Helper()
	elector, err := leader.New(leader.Config{Pool: client.Pool(t), Logger: slog.New(slog.NewTextHandler(t.Output(), nil))})
	if err != nil {
		t.Fatal(err)
	}
	var runs atomic.Int64
	go func() { _ = elector.Run(t.Context()) }()
	go runEverySecond(t.Context(), elector, func() { runs.Add(1) })
	return &runs
}

// runEverySecond is the code under test. It runs the job on the leader.
func runEverySecond(ctx context.Context, elector *leader.Elector, job func()) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			_, _ = elector.Do(ctx, func(context.Context) error {
				job()
				return nil
			})
		}
	}
}

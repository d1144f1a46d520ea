package loop_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/loop"
)

func TestLeaderWithoutWaitRunsALoopInEachTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var elector leadertest.Elector
		var running atomic.Bool
		w, err := loop.NewWhileLeader(loop.Config{Name: "relay", Leader: loop.FromTerm(&elector, 0)},
			func(term context.Context) error {
				running.Store(true)
				defer running.Store(false)
				<-term.Done()
				return nil
			})
		if err != nil {
			t.Fatal(err)
		}
		go w.Run(t.Context()) // the bubble fails unless it ends with the test
		for i, change := range []func(){elector.Lead, elector.Lose, elector.Lead, elector.Lose} {
			synctest.Wait()
			change()
			time.Sleep(time.Second)
			synctest.Wait()
			if running.Load() != elector.IsLeader() {
				t.Errorf("after change %d: running = %t", i, running.Load())
			}
		}
	})
}

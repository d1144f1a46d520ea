package schedule

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// S14: A job waits for each running one as long as the smaller of their counts allows, whoever else waits.
func TestInterruptedJobWaitsOnlyForItsOwnCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		term, begin := termctx.With(t.Context(), &termctx.Term{Jobs: new(sync.Map)}), time.Now()
		starts := make(chan time.Duration)
		for _, interruptions := range []int{4, 4, 1, 1, 2} {
			go func() { takeTurn(term, interruptions); starts <- time.Since(begin) }()
			synctest.Wait()
		}
		for _, want := range []time.Duration{0, 10, 20, 40, 640} {
			if got := <-starts; got != want*time.Second {
				t.Errorf("a job starts after %v, want %v", got, want*time.Second)
			}
		}
	})
}

// S14: The wait ends with the other job's run, or with the term.
func TestTurnEndsWithTheRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		term, end := context.WithCancel(termctx.With(t.Context(), &termctx.Term{Jobs: new(sync.Map)}))
		release, _ := takeTurn(term, 5)
		begin := time.Now()
		time.AfterFunc(time.Second, release)
		_, second := takeTurn(term, 5)
		time.AfterFunc(time.Second, end)
		if _, third := takeTurn(term, 5); !second || third || time.Since(begin) != 2*time.Second {
			t.Error(second, third, time.Since(begin))
		}
	})
}

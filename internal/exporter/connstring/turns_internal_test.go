package connstring

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestTurnPassesOnWhenItEndsOrHangs(t *testing.T) {
	for lasts, want := range map[time.Duration]time.Duration{
		time.Millisecond: time.Millisecond,
		time.Hour:        longestTurn,
	} {
		synctest.Test(t, func(t *testing.T) {
			queue := make(turns, 1)
			begin := time.Now()
			time.AfterFunc(lasts, queue.take())

			end := queue.take()
			if got := time.Since(begin); got != want {
				t.Errorf("after a turn of %v, the next began after %v, want %v", lasts, got, want)
			}

			end()
			time.Sleep(2 * lasts) // the bubble fails if the first turn ends twice
		})
	}
}

// A poll that times out queues again, so a queue that outlasts the timeout never gets shorter.
func TestSlowFilesOfManyTargetsFitIntoThePollTimeout(t *testing.T) {
	const targets, slowFile, pollTimeout = 200, 800 * time.Millisecond, 5 * time.Second

	synctest.Test(t, func(t *testing.T) {
		queue := make(turns, 1)
		begin := time.Now()

		var all sync.WaitGroup
		for range targets {
			all.Go(func() {
				defer queue.take()()
				time.Sleep(slowFile)
			})
		}
		all.Wait()

		if took := time.Since(begin); took >= pollTimeout {
			t.Errorf("the last target has its settings after %v", took)
		}
	})
}

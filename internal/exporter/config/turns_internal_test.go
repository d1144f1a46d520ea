package config

import (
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

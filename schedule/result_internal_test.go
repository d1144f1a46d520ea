package schedule

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// S13: A record that has ended leaves no timer behind, which would keep its term in memory.
func TestEndedRecordLeavesNoTimer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, end := context.WithCancel(t.Context())
		r := &resultRecord{ctx: ctx, termEnded: time.Now, cancel: func() { t.Error("the timer has fired") }}

		go r.limitWait()
		synctest.Wait()
		end()
		time.Sleep(2 * recordWithin)
	})
}

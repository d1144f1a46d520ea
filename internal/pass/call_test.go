package pass_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/pass"
)

// Both batches have the same deadline, and so stall at the same time. The outer one is the oldest.
func TestBatchInsideAnotherDoesNotHideIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		begin := time.Now()

		_ = r.runner().Watch(t.Context(), func(term context.Context) error {
			ctx, cancel := context.WithTimeout(term, time.Hour)
			defer cancel()

			_, err := pass.Batch(ctx, func() (bool, error) {
				time.Sleep(time.Minute)
				return pass.Batch(ctx, func() (bool, error) {
					r.requireTime("pass_start_timestamp_seconds", begin)
					return true, nil
				})
			})
			return err
		})
	})
}

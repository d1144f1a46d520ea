package pass_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// A Timeout says that healthy work can take that long, so only a pass that outlasts it may hang.
func TestPassIsNotLoggedAsSlowWithinItsTimeout(t *testing.T) {
	for takes, want := range map[time.Duration][]string{
		59 * time.Minute: nil,
		61 * time.Minute: {"WARN background loop tick is still running loop=sweep after=1h0m0s"},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			runner := r.runner()
			runner.Every = time.Minute
			runner.Timeout = time.Hour

			_, err := runner.Call(t.Context(), func(context.Context) error {
				time.Sleep(takes)
				return nil
			})

			if got := r.logs.With(""); err != nil || !slices.Equal(got, want) {
				t.Errorf("a pass of %v: error %v, log %q; want %q", takes, err, got, want)
			}
		})
	}
}

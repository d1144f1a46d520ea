package pass_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// A Timeout says that healthy work can take that long, so only a pass that outlasts it may hang.
func TestPassIsNotLoggedAsSlowWithinItsTimeout(t *testing.T) {
	for takes, want := range map[time.Duration][]string{
		59 * time.Minute: nil,
		61 * time.Minute: {"WARN background loop tick is still running loop=sweep after=1h0m0s " +
			"hint=if it hangs, pass its context to every query and request"},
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

// R45: A transaction that begins late in a pass still gets the whole Timeout as its wait.
func TestContextOfAPassTellsItsTimeout(t *testing.T) {
	runner := newRig(t).runner()
	runner.Timeout = time.Hour

	var got time.Duration
	_, err := runner.Call(t.Context(), func(ctx context.Context) error {
		got = termctx.TimeoutOf(ctx)
		return nil
	})
	if err != nil || got != time.Hour {
		t.Errorf("the context has a Timeout of %v; %v", got, err)
	}
}

// A nightly job is overdue a minute after its Timeout, and its log must say so by then, with the due time.
func TestRarePassIsLoggedAsSlowAMinuteAfterItsTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		runner := r.runner()
		runner.Every = 24 * time.Hour
		runner.Timeout = 30 * time.Second

		due := time.Date(2026, time.December, 1, 3, 0, 0, 0, time.UTC)
		_, err := runner.Call(termctx.WithDue(t.Context(), due), func(context.Context) error {
			time.Sleep(2 * time.Minute)
			return nil
		})
		if err != nil || len(r.logs.With("still running loop=sweep due="+due.String()+" after=1m30s")) != 1 {
			t.Errorf("error %v, log %q", err, r.logs.With(""))
		}
	})
}

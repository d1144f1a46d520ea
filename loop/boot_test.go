package loop_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/loop"
)

// T8: Until the first tick, Ready reports the result of Boot. Boot runs on a standby and does not count as a tick.
func TestReadyReportsTheBootPass(t *testing.T) {
	for name, tc := range map[string]struct {
		pass func(context.Context) error
		want string
	}{
		"ok":    {func(context.Context) error { return nil }, ""},
		"error": {func(context.Context) error { return errBroken }, "broken"},
		"panic": {func(context.Context) error { panic("boom") }, `plexsphere: background loop "sweep": tick panicked: boom`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig()
				passes := 0
				ticker := r.ticker(t, func(ctx context.Context) error { passes++; return tc.pass(ctx) })
				synctest.Wait()
				r.stop()
				<-r.returned // Boot returns an error while Run is active
				text := func(err error) string {
					if err == nil {
						return ""
					}
					return err.Error()
				}
				if got := text(ticker.Boot(t.Context())); got != tc.want || passes != 1 {
					t.Errorf("Boot = %s after %d passes, want %s", got, passes, tc.want)
				}
				r.run(t, ticker.Run)
				synctest.Sleep(every / 2)
				if got := text(ticker.Ready(t.Context())); got != tc.want {
					t.Errorf("booted, no tick yet: Ready = %s, want %s", got, tc.want)
				}
				synctest.Sleep(every / 2)
				if got := text(ticker.Ready(t.Context())); got != "" {
					t.Errorf("first standby tick: Ready = %s", got)
				}
				r.requireTicks(t, 0, 0, 0, 0)
				if passes != 1 {
					t.Errorf("%d passes", passes)
				}
			})
		})
	}
}

// T14: Only package background repeats a failed boot pass.
func TestRunRepeatsNoBootPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		cfg := r.config()
		cfg.Every = time.Hour
		passes := 0
		ticker, err := loop.NewTicker(cfg, func(context.Context) error { passes++; return errBroken })
		if err != nil {
			t.Fatal(err)
		}

		_ = ticker.Boot(t.Context())
		r.run(t, ticker.Run)
		synctest.Sleep(59 * time.Minute)

		if err := ticker.Ready(t.Context()); !errors.Is(err, errBroken) || passes != 1 {
			t.Errorf("Ready = %v after %d passes, want %v after 1", err, passes, errBroken)
		}
	})
}

// T14: Guarded work does not run in Boot, and does not fail the probe. Other errors of the same pass do.
func TestBootLeavesGuardedWorkToTheFirstTick(t *testing.T) {
	for _, other := range []error{nil, errBroken} {
		ticker, err := loop.NewTicker(newRig().config(), func(ctx context.Context) error {
			return errors.Join(other, leader.BeginFunc(ctx, nil, nil))
		})
		if err != nil {
			t.Fatal(err)
		}
		if boot, ready := ticker.Boot(t.Context()), ticker.Ready(t.Context()); !errors.Is(boot, other) ||
			!errors.Is(ready, other) {
			t.Errorf("Boot = %v, Ready = %v; want %v", boot, ready, other)
		}
	}
}

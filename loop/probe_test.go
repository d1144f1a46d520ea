package loop_test

import (
	"context"
	"errors"
	"io/fs"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/loop"
)

// T8, T21: Ready follows the result of the last pass.
func TestReadyFollowsTheReadinessTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		var fails atomic.Bool
		ticker := r.ticker(t, unless(&fails))
		require := func(moment string, want error) {
			t.Helper()
			if err := ticker.Ready(t.Context()); !errors.Is(err, want) {
				t.Errorf("%s: Ready = %v, want %v", moment, err, want)
			}
		}
		require("before any election result", nil)
		fails.Store(true)
		synctest.Sleep(2 * every)
		require("standby, while another leads", nil)

		r.elector.Lead()
		synctest.Sleep(every)
		require("leader, last tick failed", errBroken)
		synctest.Sleep(3 * every)
		require("leader, ticks still fail", errBroken)
		fails.Store(false)
		synctest.Sleep(every)
		require("leader, a later tick succeeded", nil)

		fails.Store(true)
		synctest.Sleep(every)
		r.elector.Lose()
		synctest.Sleep(every / 2)
		require("demoted, no standby tick yet", errBroken)
		synctest.Sleep(every / 2)
		require("demoted, first standby tick", nil)

		r.elector.Lead()
		synctest.Sleep(every)
		require("leader again, tick failed", errBroken)
		if want := 6; r.ticks(t, "error") != want {
			t.Errorf("%d failed ticks, want %d", r.ticks(t, "error"), want)
		}
	})
}

// T13: A pass that hangs logs one warning, in time for the alert, and does not change the probe.
func TestHangingPassIsLoggedOnce(t *testing.T) {
	for interval, after := range map[time.Duration]time.Duration{
		time.Second:     time.Minute,
		5 * time.Minute: 5 * time.Minute,
		24 * time.Hour:  10 * time.Minute,
	} {
		t.Run(interval.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig()
				r.elector.Lead()
				cfg := r.config()
				cfg.Every = interval
				ticker, err := loop.NewTicker(cfg, untilStop)
				if err != nil {
					t.Fatal(err)
				}
				r.run(t, ticker.Run)
				synctest.Sleep(interval + after - time.Millisecond)
				if lines := r.logs.With("tick"); len(lines) != 0 {
					t.Errorf("log %q before %v", lines, after)
				}
				synctest.Sleep(time.Millisecond)
				synctest.Sleep(48 * time.Hour)
				want := "WARN background loop tick is still running loop=sweep after=" + after.String() +
					" hint=if it hangs, give it a Timeout, and pass its context to every query and request"
				if lines := r.logs.With("tick"); len(lines) != 1 || lines[0] != want {
					t.Errorf("log %q, want %q", lines, want)
				}
				if err := ticker.Ready(t.Context()); err != nil {
					t.Errorf("Ready = %v", err)
				}
			})
		})
	}
}

// T18: A nil pointer as an error is a failed pass, whose probe can be printed.
func TestNilPointerIsAnOrdinaryFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := newRig().config()
		ticker, err := loop.NewTicker(cfg, func(context.Context) error { return (*fs.PathError)(nil) })
		if err != nil {
			t.Fatal(err)
		}
		if ticker.Boot(t.Context()) == nil || !strings.Contains(ticker.Ready(t.Context()).Error(), "nil pointer") {
			t.Errorf("the probe says %v", ticker.Ready(t.Context()))
		}
	})
}

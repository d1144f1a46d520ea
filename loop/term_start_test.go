package loop_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/loop"
)

// T16: Each term begins with a pass, and the ticks count from there. If that pass fails, the work stays due.
func TestPassRunsWhenATermBegins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, begin := newRig(), time.Now()
		cfg := r.config()
		cfg.AtTermStart = true
		var seconds []float64
		ticker, err := loop.NewTicker(cfg, func(context.Context) error {
			if seconds = append(seconds, time.Since(begin).Seconds()); len(seconds) == 3 {
				return errBroken
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		r.elector.Lead()
		r.run(t, ticker.Run)
		synctest.Sleep(70 * time.Second)
		r.elector.Lose()
		synctest.Sleep(20 * time.Second)
		r.elector.Lead()
		synctest.Sleep(59 * time.Second)
		due := r.family(t, "due_timestamp_seconds").GetMetric()[0].GetGauge().GetValue() - float64(begin.Unix())
		synctest.Sleep(time.Second)
		if want := []float64{0, 60, 90, 150}; !slices.Equal(seconds, want) || due != 90 {
			t.Errorf("passes at %v, want %v; the failed one was due at %v", seconds, want, due)
		}
	})
}

// T16: A term that begins together with a tick has one pass. Its failure no longer shows once the term has ended.
func TestTermThatBeginsWithATickHasOnePass(t *testing.T) {
	for range 50 {
		synctest.Test(t, func(t *testing.T) {
			r := newRig()
			cfg := r.config()
			cfg.AtTermStart = true
			ticker, err := loop.NewTicker(cfg, func(context.Context) error { return errBroken })
			if err != nil {
				t.Fatal(err)
			}
			r.run(t, ticker.Run)
			time.Sleep(every)
			r.elector.Lead()
			synctest.Sleep(time.Second)
			r.requireTicks(t, 0, 1, 0, 0)
			r.elector.Lose()
			synctest.Sleep(0)
			if ticker.Ready(t.Context()) != nil {
				t.Error("the standby is not ready")
			}
		})
	}
}

// T16: The failures end with the term, as the error of the probe does. They do not last until the next tick.
func TestFailuresEndWithTheTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		cfg := r.config()
		cfg.AtTermStart = true
		ticker, err := loop.NewTicker(cfg, func(context.Context) error { return errBroken })
		if err != nil {
			t.Fatal(err)
		}
		requireFailures := func(when string, want float64) {
			t.Helper()
			synctest.Sleep(time.Second)
			if got := r.family(t, "consecutive_failures").GetMetric()[0].GetGauge().GetValue(); got != want {
				t.Errorf("%v failures %s, want %v", got, when, want)
			}
		}

		r.elector.Lead()
		r.run(t, ticker.Run)
		requireFailures("in the term", 1)

		r.elector.Lose()
		requireFailures("after the term", 0)
	})
}

// T7, T16: A second Run in the same term also begins with a pass, as after a restart by the supervisor.
func TestSecondRunInOneTermBeginsWithAPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		cfg := r.config()
		cfg.AtTermStart = true
		ticker, err := loop.NewTicker(cfg, func(context.Context) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		r.elector.Lead()

		for run := 1; run <= 2; run++ {
			r.run(t, ticker.Run)
			synctest.Sleep(time.Second)
			r.requireTicks(t, run, 0, 0, 0)

			r.stop()
			<-r.returned
		}
	})
}

package loop_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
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
		pass(70 * time.Second)
		r.elector.Lose()
		pass(20 * time.Second)
		r.elector.Lead()
		pass(59 * time.Second)
		due := r.family(t, "due_timestamp_seconds").GetMetric()[0].GetGauge().GetValue() - float64(begin.Unix())
		pass(time.Second)
		if want := []float64{0, 60, 90, 150}; !slices.Equal(seconds, want) || due != 90 {
			t.Errorf("passes at %v, want %v; the failed one was due at %v", seconds, want, due)
		}
	})
}

// T17: A period that restarts can postpone for long logs one warning.
func TestRarePeriodIsLogged(t *testing.T) {
	for _, test := range []struct {
		every       time.Duration
		atTermStart bool
		warnings    int
	}{{59 * time.Minute, false, 0}, {time.Hour, false, 1}, {time.Hour, true, 0}, {24 * time.Hour, true, 1}} {
		r := newRig()
		cfg := r.config()
		cfg.Every, cfg.AtTermStart = test.every, test.atTermStart
		if _, err := loop.NewTicker(cfg, untilStop); err != nil ||
			len(r.logs.With("WARN background loop has a long period loop=sweep")) != test.warnings {
			t.Errorf("%+v: %v, log %q", test, err, r.logs.With(""))
		}
	}
}

// T17: The second loop of a name logs one warning, whatever its kind. Another registry has other names.
func TestSharedNameIsLogged(t *testing.T) {
	r, other := newRig(), newRig()
	_, errOther := loop.NewTicker(other.config(), untilStop)
	_, errFirst := loop.NewWhileLeader(r.config(), untilStop)
	_, errSecond := loop.NewTicker(r.config(), untilStop)
	if err := errors.Join(errOther, errFirst, errSecond); err != nil || len(r.logs.With("")) != 1 ||
		len(r.logs.With("WARN background loops share a name loop=sweep")) != 1 {
		t.Errorf("%v, log %q", err, r.logs.With(""))
	}
}

// always is a Leader of the application whose methods work on a nil pointer.
type always struct{ loop.Leader }

// T17: A nil elector is an error, but a nil pointer of the application's own type is none.
func TestNilElectorIsRefused(t *testing.T) {
	for l, isRefused := range map[loop.Leader]bool{
		(*leader.Elector)(nil): true, (*leadertest.Elector)(nil): true, (*always)(nil): false,
	} {
		cfg := loop.Config{Name: "sweep", Every: every, Leader: l}
		_, errTicker := loop.NewTicker(cfg, untilStop)
		_, errWhile := loop.NewWhileLeader(cfg, untilStop)
		if (errTicker != nil) != isRefused || (errWhile != nil) != isRefused {
			t.Errorf("%T: %v, %v", l, errTicker, errWhile)
		}
	}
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
			pass(time.Second)
			r.requireTicks(t, 0, 1, 0, 0)
			r.elector.Lose()
			if pass(0); ticker.Ready(t.Context()) != nil {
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
			pass(time.Second)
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

package loop_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/catch"
	"github.com/plexsphere/leader-exporter/loop"
)

const lateWarning = "WARN background loop is still running after its term loop=sweep after=1m0s"

// ignoresItsTerm returns a function that runs until other ends, whatever its own context says.
func ignoresItsTerm(other context.Context) func(context.Context) error {
	return func(context.Context) error {
		<-other.Done()
		return nil
	}
}

// requirePassSince fails the test unless the gauges show a running pass that began at start.
func (r *rig) requirePassSince(t *testing.T, start time.Time) {
	t.Helper()
	series := r.family(t, "pass_start_timestamp_seconds").GetMetric()
	if len(series) != 1 || series[0].GetGauge().GetValue() != float64(start.Unix()) || r.running(t) != 1 {
		t.Errorf("start %v, running %v; want a pass that has run since %d", series, r.running(t), start.Unix())
	}
}

// requireNoPass fails the test if the gauges show the start of a pass.
func (r *rig) requireNoPass(t *testing.T) {
	t.Helper()
	if family := r.family(t, "pass_start_timestamp_seconds"); family != nil {
		t.Errorf("a pass shows: %v", family.GetMetric())
	}
}

// requireLateWarnings fails the test unless the log has n warnings, all about a function that outlasts its term.
func (r *rig) requireLateWarnings(t *testing.T, n int) {
	t.Helper()
	if got := r.logs.With("WARN"); !slices.Equal(got, slices.Repeat([]string{lateWarning}, n)) {
		t.Errorf("warnings %q, want %d of %q", got, n, lateWarning)
	}
}

// T19: A function that goes on after its term shows as a pass until it returns, and logs one warning after a minute.
func TestFunctionThatOutlastsItsTermIsReported(t *testing.T) {
	for name, endTerm := range map[string]func(*rig){
		"standby":      func(r *rig) { r.elector.Lose() },
		"leader again": func(r *rig) { r.elector.Lose(); r.elector.Lead() },
		"stopped":      func(r *rig) { r.stop() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig()
				process, exit := context.WithCancel(t.Context())
				defer exit()
				r.elector.Lead()
				r.whileLeader(t, ignoresItsTerm(process))
				synctest.Sleep(time.Hour)
				r.requireNoPass(t)

				endTerm(r)
				ended := time.Now()
				synctest.Sleep(time.Minute - time.Second)
				r.requirePassSince(t, ended)
				r.requireLateWarnings(t, 0)

				synctest.Sleep(time.Second)
				r.requireLateWarnings(t, 1)

				synctest.Sleep(time.Hour)
				r.requirePassSince(t, ended)

				exit()
				synctest.Sleep(time.Hour)
				r.requireNoPass(t)
				r.requireLateWarnings(t, 1)
			})
		})
	}
}

// T19: A function that ends within a minute after its term logs no warning, and leaves no pass behind.
func TestFunctionThatEndsInTimeIsNotReported(t *testing.T) {
	for name, run := range map[string]func(context.Context) error{
		"returns early":     func(context.Context) error { return nil },
		"fails early":       func(context.Context) error { return errBroken },
		"panics early":      func(context.Context) error { panic(errBroken) },
		"ends with it":      untilStop,
		"cleans up":         func(ctx context.Context) error { <-ctx.Done(); time.Sleep(59 * time.Second); return nil },
		"panics in cleanup": func(ctx context.Context) error { <-ctx.Done(); time.Sleep(time.Second); panic(errBroken) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig()
				w, err := loop.NewWhileLeader(r.config(), run)
				if err != nil {
					t.Fatal(err)
				}
				r.elector.Lead()
				r.run(t, func(ctx context.Context) error {
					_, err := catch.Call(func() error { return w.Run(ctx) })
					return err
				})
				synctest.Sleep(time.Hour)
				r.requireNoPass(t)

				r.elector.Lose()
				synctest.Sleep(time.Hour)
				r.requireNoPass(t)
				r.requireLateWarnings(t, 0)
			})
		})
	}
}

// T12, T19: A healthy loop does not hide one of the same name that outlasts its term, whichever has started first.
func TestLateFunctionShowsAmongLoopsOfItsName(t *testing.T) {
	for late := range 2 {
		synctest.Test(t, func(t *testing.T) {
			r := newRig()
			r.returned = make(chan error, 2)
			functions := []func(context.Context) error{untilStop, untilStop}
			functions[late] = ignoresItsTerm(t.Context())
			r.elector.Lead()
			for _, run := range functions {
				r.whileLeader(t, run)
				synctest.Sleep(time.Second)
			}

			r.elector.Lose()
			ended := time.Now()
			synctest.Sleep(time.Hour)
			r.requirePassSince(t, ended)
		})
	}
}

// T12: The gauges show a Ticker rather than a WhileLeader of its name, because the alerts read them with its counters.
func TestTickerShowsRatherThanAWhileLeaderOfItsName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		r.returned = make(chan error, 2)
		r.elector.Lead()
		r.whileLeader(t, ignoresItsTerm(t.Context()))
		synctest.Sleep(time.Second)
		r.ticker(t, func(context.Context) error { return nil })

		r.elector.Lose()
		synctest.Sleep(time.Hour)
		if r.running(t) != 0 || len(r.logs.With(lateWarning)) != 1 {
			t.Errorf("running %v, log %q; want 0 and the warning", r.running(t), r.logs.With(""))
		}
	})
}

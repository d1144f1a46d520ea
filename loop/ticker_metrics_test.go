package loop_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/loop"
)

// T12: Loops on one registry share their metrics. A constructor returns an error if a name belongs to another metric.
func TestMetricsAreShared(t *testing.T) {
	registry := prometheus.NewRegistry()
	for _, name := range []string{"a", "b"} {
		r := newRig()
		cfg := r.config()
		cfg.Name, cfg.Registerer = name, registry
		if _, err := loop.NewTicker(cfg, untilStop); err != nil {
			t.Fatal(err)
		}
	}
	if n, err := testutil.GatherAndCount(registry, "plexsphere_background_loop_ticks_total"); n != 8 || err != nil {
		t.Errorf("%d series, %v; want four of each loop", n, err)
	}
	taken := prometheus.NewRegistry()
	taken.MustRegister(prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "plexsphere_background_loop_running", Help: "Something else.",
	}))
	cfg := loop.Config{Name: "a", Every: every, Leader: &leadertest.Elector{}, Registerer: taken}
	_, err := loop.NewTicker(cfg, untilStop)
	_, pacedErr := loop.NewWhileLeader(cfg, untilStop)
	for _, err := range []error{err, pacedErr} {
		if err == nil || !strings.Contains(err.Error(), "plexsphere_background_loop_running") {
			t.Errorf("name of another metric: %v", err)
		}
	}
}

// The alerts read from these two gauges whether overdue work has failed, and how old a pass is.
func TestFailuresCountUntilTheWorkIsNoLongerDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, start := newRig(), time.Now()
		var fails atomic.Bool
		r.elector.Lead()
		r.ticker(t, unless(&fails))
		require := func(when string, failures float64, passStart time.Duration) {
			t.Helper()
			gauge := func(name string) float64 {
				return r.family(t, name).GetMetric()[0].GetGauge().GetValue()
			}
			got, began := gauge("consecutive_failures"), gauge("pass_start_timestamp_seconds")-float64(start.Unix())
			if got != failures || began != passStart.Seconds() {
				t.Errorf("%s: %v failures, the last pass began after %v s; want %v and %v", when, got, began, failures, passStart)
			}
		}
		fails.Store(true)
		synctest.Sleep(2 * every)
		require("after two failures", 2, 2*every)
		fails.Store(false)
		synctest.Sleep(every)
		require("after a success", 0, 3*every)
		fails.Store(true)
		synctest.Sleep(every)
		require("after another failure", 1, 4*every)
		r.elector.Lose()
		synctest.Sleep(every)
		require("on a standby", 0, 4*every)
	})
}

// T12: The gauges show the worst of the running loops that share a name. One that has stopped no longer counts.
func TestLoopsOfOneNameDoNotHideEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, start := newRig(), float64(time.Now().Unix())
		r.elector.Lead()
		run := func(timeout time.Duration, work func(context.Context) error) (stop func()) {
			cfg := r.config()
			cfg.Timeout = timeout
			ticker, err := loop.NewTicker(cfg, work)
			if err != nil {
				t.Fatal(err)
			}
			ctx, stop := context.WithCancel(t.Context())
			go func() { _ = ticker.Run(ctx) }()
			return stop
		}
		require := func(when string, want map[string]float64) {
			t.Helper()
			for name, value := range want {
				if got := r.family(t, name).GetMetric()[0].GetGauge().GetValue(); got != value {
					t.Errorf("%s: %s is %v, want %v", when, name, got, value)
				}
			}
		}
		hang := func(context.Context) error { <-t.Context().Done(); return nil }
		var fails atomic.Bool
		fails.Store(true)
		first := start + every.Seconds()
		stopFailing := run(0, unless(&fails))
		defer run(time.Hour, hang)()
		defer run(2*time.Hour, func(context.Context) error { return nil })()
		synctest.Sleep(3 * every)
		require("one fails", map[string]float64{"consecutive_failures": 3, "due_timestamp_seconds": first, "running": 0})
		stopFailing()
		synctest.Sleep(time.Hour)
		require("one hangs", map[string]float64{
			"consecutive_failures": 0, "running": 1, "pass_start_timestamp_seconds": first, "timeout_seconds": 3600,
		})
	})
}

// A pass takes time, but the next one is due at the next tick, and not a whole period after the end of this one.
func TestWorkIsDueAtTheTickAfterASuccess(t *testing.T) {
	for takes, want := range map[time.Duration]time.Duration{every / 3: 2 * every, every + every/3: 3 * every} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig()
			start := time.Now()
			r.elector.Lead()
			r.ticker(t, func(ctx context.Context) error {
				working, cancel := context.WithTimeout(ctx, takes)
				defer cancel()
				<-working.Done()
				return nil
			})

			synctest.Sleep(every + takes)

			due := r.family(t, "due_timestamp_seconds").GetMetric()[0].GetGauge().GetValue() - float64(start.Unix())
			if due != want.Seconds() {
				t.Errorf("after a pass of %v, the next is due at %v s, want %v", takes, due, want)
			}
		})
	}
}

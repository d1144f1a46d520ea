package loop_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/loop"
)

// T1, T2: While the replica leads, each tick runs a pass with a context of the term. On a standby, ticks do nothing.
func TestTickerRunsPassesOnlyWhileLeading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		start := time.Now()
		var at []time.Duration
		var term context.Context
		r.ticker(t, func(ctx context.Context) error {
			at, term = append(at, time.Since(start)), ctx
			return nil
		})
		for range 3 {
			synctest.Sleep(2 * every) // a standby
			r.elector.Lead()
			synctest.Sleep(5 * every)
			if err := term.Err(); !errors.Is(err, context.Canceled) {
				t.Errorf("the context of a pass that returned: %v", err)
			}
			r.elector.Lose()
		}
		var want []time.Duration
		for minute := time.Duration(1); minute <= 21; minute++ {
			if (minute-1)%7 >= 2 {
				want = append(want, minute*every)
			}
		}
		if fmt.Sprint(at) != fmt.Sprint(want) {
			t.Errorf("passes at %v, want %v", at, want)
		}
		r.requireTicks(t, 15, 0, 0, 0)
		if lines := r.logs.With(""); len(lines) != 0 {
			t.Errorf("log %q of healthy ticks", lines)
		}
	})
}

// T2: Passes never overlap. A slow pass delays the next tick, and the ticks after that are skipped.
func TestSlowPassDelaysNextTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		r.elector.Lead()
		start := time.Now()
		var at []time.Duration
		active := 0
		r.ticker(t, func(context.Context) error {
			active++
			if active != 1 {
				t.Errorf("%d passes at once", active)
			}
			at = append(at, time.Since(start))
			if len(at) == 2 {
				time.Sleep(2*every + every/2)
			}
			active--
			return nil
		})
		synctest.Sleep(3 * every)
		if r.running(t) != 1 {
			t.Error("a pass that hangs does not show in plexsphere_background_loop_running")
		}
		synctest.Sleep(4 * every)
		// The tick of minute 3 waits for the pass. The tick of minute 4 is skipped.
		if want := "[1m0s 2m0s 4m30s 5m0s 6m0s 7m0s]"; fmt.Sprint(at) != want {
			t.Errorf("passes at %v, want %s", at, want)
		}
		if r.running(t) != 0 {
			t.Error("no pass is under way")
		}
	})
}

// T3: When Run is stopped, the context of the pass ends, and Run waits for the pass.
func TestStopCancelsRunningPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		r.elector.Lead()
		var cause error
		ticker := r.ticker(t, func(ctx context.Context) error {
			<-ctx.Done()
			cause = context.Cause(ctx)
			time.Sleep(3 * time.Second) // the cleanup takes some time
			return ctx.Err()
		})
		synctest.Sleep(every + time.Second)
		start := time.Now()
		r.stop()
		if err := <-r.returned; err != nil || time.Since(start) != 3*time.Second || !errors.Is(cause, context.Canceled) {
			t.Errorf("Run = %v after %v, cause %v; want nil after 3s", err, time.Since(start), cause)
		}
		if err := ticker.Ready(t.Context()); err != nil {
			t.Errorf("Ready = %v after a stop", err)
		}
		r.requireTicks(t, 0, 0, 0, 1)
		if lines := r.logs.With(""); len(lines) != 0 {
			t.Errorf("log %q of a stop", lines)
		}
	})
}

// T4: If leadership is lost during a pass, the pass is not a failure, whatever it returns.
func TestPassThatLosesItsTermIsNotAFailure(t *testing.T) {
	for _, result := range []error{nil, errBroken} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig()
			r.elector.Lead()
			var cause error
			ticker := r.ticker(t, func(ctx context.Context) error {
				<-ctx.Done()
				cause = context.Cause(ctx)
				return result
			})
			synctest.Sleep(every + time.Second)
			r.elector.Lose()
			synctest.Wait()
			if !errors.Is(cause, leader.ErrLeadershipLost) {
				t.Errorf("cause %v", cause)
			}
			if err := ticker.Ready(t.Context()); err != nil {
				t.Errorf("Ready = %v", err)
			}
			r.requireTicks(t, 0, 0, 0, 1)
			if r.family(t, "last_success_timestamp_seconds") != nil {
				t.Error("a pass cut short counts as a success")
			}
			if lines := r.logs.With(""); len(lines) != 0 {
				t.Errorf("log %q", lines)
			}
		})
	}
}

// T5: Each failed tick logs one WARN line. Only a successful pass updates the time of the last success.
func TestFailedTickLogsWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		r.elector.Lead()
		var fails atomic.Bool
		r.ticker(t, unless(&fails))
		if r.family(t, "last_success_timestamp_seconds") != nil {
			t.Error("a last success before the first tick")
		}
		synctest.Sleep(every)
		succeeded := time.Now()
		fails.Store(true)
		synctest.Sleep(2 * every)
		got := r.family(t, "last_success_timestamp_seconds").GetMetric()[0].GetGauge().GetValue()
		if got != float64(succeeded.UnixNano())/1e9 {
			t.Errorf("last success %v, want %v", got, succeeded)
		}
		r.requireTicks(t, 1, 2, 0, 0)
		const want = "WARN background loop tick failed loop=sweep error=broken"
		if lines := r.logs.With(""); len(lines) != 2 || lines[0] != want {
			t.Errorf("log %q, want %q twice", lines, want)
		}
	})
}

// T6: A pass that panics or calls runtime.Goexit is a failed tick. It is logged, and the loop continues.
func TestPanicIsAFailedTick(t *testing.T) {
	for name, tc := range map[string]struct {
		unwind func()
		value  string
	}{
		"panic":        {func() { panic("boom") }, "boom"},
		"panic(error)": {func() { panic(errBroken) }, "broken"},
		"panic(nil)":   {func() { panic(nil) }, new(runtime.PanicNilError).Error()}, //nolint:govet // the point of the test
		"Goexit":       {runtime.Goexit, "runtime.Goexit was called"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig()
				r.elector.Lead()
				n := 0
				ticker := r.ticker(t, func(context.Context) error {
					if n++; n == 3 {
						tc.unwind()
					}
					return nil
				})
				synctest.Sleep(3 * every)
				want := `plexsphere: background loop "sweep": tick panicked: ` + tc.value
				if err := ticker.Ready(t.Context()); err == nil || err.Error() != want {
					t.Errorf("Ready = %v, want %s", err, want)
				}
				if r.running(t) != 0 {
					t.Error("a pass that has ended still counts as running")
				}
				thrown := r.logs.With("ERROR background loop tick panicked loop=sweep panic=" + tc.value + " stack=")
				if len(thrown) != 1 || !strings.Contains(thrown[0], "ticker_test.go") {
					t.Errorf("log %q, want one line with the stack", r.logs.With(""))
				}
				if warned := r.logs.With("WARN background loop tick failed loop=sweep error=" + want); len(warned) != 1 ||
					len(r.logs.With("")) != 2 {
					t.Errorf("log %q, want the WARN line of a failed tick too", r.logs.With(""))
				}
				synctest.Sleep(every)
				if err := ticker.Ready(t.Context()); err != nil || n != 4 {
					t.Errorf("Ready = %v after tick %d", err, n)
				}
				r.requireTicks(t, 3, 0, 1, 0)
			})
		})
	}
}

// T4, T6: A panic after leadership was lost is logged and counted, but does not change the readiness probe.
func TestPanicAfterLostTermIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		r.elector.Lead()
		passes := 0
		ticker := r.ticker(t, func(ctx context.Context) error {
			if passes++; passes == 1 {
				return errBroken
			}
			<-ctx.Done()
			panic("boom")
		})
		synctest.Sleep(2 * every)
		r.elector.Lose()
		synctest.Wait()
		if err := ticker.Ready(t.Context()); !errors.Is(err, errBroken) {
			t.Errorf("Ready = %v, want the error of the tick before", err)
		}
		r.requireTicks(t, 0, 1, 1, 0)
		if lines := r.logs.With(""); len(lines) != 2 || !strings.HasPrefix(lines[1], "ERROR background loop tick panicked") {
			t.Errorf("log %q", lines)
		}
	})
}

// T6: A stop excuses the error of a pass, but not its panic.
func TestPanicDuringAStopIsAFailedTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		r.elector.Lead()
		ticker := r.ticker(t, func(ctx context.Context) error {
			<-ctx.Done()
			panic("boom")
		})
		synctest.Sleep(every)

		r.stop()
		<-r.returned

		r.requireTicks(t, 0, 0, 1, 0)
		if err := ticker.Ready(t.Context()); err == nil || len(r.logs.With("WARN background loop tick failed")) != 1 {
			t.Errorf("Ready = %v, log %q; want the panic in both", err, r.logs.With(""))
		}
	})
}

// T7: Run and Boot return an error while another call is active. Run may be called again after it has returned.
func TestTickerRejectsConcurrentCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		ticker := r.ticker(t, func(context.Context) error { return nil })
		synctest.Wait()
		for what, err := range map[string]error{"run": ticker.Run(t.Context()), "boot": ticker.Boot(t.Context())} {
			if want := "loop: " + what + ` "sweep": `; err == nil || !strings.HasPrefix(err.Error(), want) {
				t.Errorf("second %s = %v", what, err)
			}
		}
		r.stop()
		<-r.returned
		r.elector.Lead()
		r.run(t, ticker.Run)
		synctest.Sleep(every)
		r.requireTicks(t, 1, 0, 0, 0)
	})
}

// T15: Timeout fails a pass. The due time stays in the past until a pass succeeds or the replica is a standby.
func TestTimeoutFailsAPassAndItStaysDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, begin := newRig(), time.Now()
		var hangs atomic.Bool
		cfg := r.config()
		cfg.Timeout = every / 4
		ticker, err := loop.NewTicker(cfg, func(ctx context.Context) error {
			if hangs.Load() {
				return untilStop(ctx)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		requireDue := func(tick time.Duration) {
			t.Helper()
			got := r.family(t, "due_timestamp_seconds").GetMetric()[0].GetGauge().GetValue()
			if want := begin.Add(tick * every).Unix(); got != float64(want) {
				t.Errorf("due at %f, want %d", got, want)
			}
		}
		requireDue(1)
		r.run(t, ticker.Run)
		synctest.Sleep(every + every/2)
		requireDue(2)
		hangs.Store(true)
		r.elector.Lead()
		synctest.Sleep(2 * every)
		requireDue(2)
		hangs.Store(false)
		synctest.Sleep(every)
		requireDue(5)
		r.requireTicks(t, 1, 2, 0, 0)
	})
}

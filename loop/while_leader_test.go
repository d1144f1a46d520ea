package loop_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/leader"
)

// T9: The function is called once per term, never on a standby and never twice at once. Its context ends with the
// term.
func TestWhileLeaderRunsOncePerTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		var calls, active atomic.Int32
		var cause error
		r.whileLeader(t, func(ctx context.Context) error {
			calls.Add(1)
			if n := active.Add(1); n != 1 {
				t.Errorf("%d calls at once", n)
			}
			<-ctx.Done()
			cause = context.Cause(ctx)
			time.Sleep(10 * time.Second) // the cleanup takes some time
			active.Add(-1)
			return errBroken
		})
		require := func(moment string, want int32, running float64) {
			t.Helper()
			if calls.Load() != want || r.running(t) != running {
				t.Errorf("%s: %d calls, running %v; want %d, %v", moment, calls.Load(), r.running(t), want, running)
			}
		}
		synctest.Sleep(time.Hour)
		require("standby", 0, 0)
		r.elector.Lead()
		synctest.Sleep(time.Second)
		require("first term", 1, 1)
		synctest.Sleep(time.Hour)
		require("first term, later", 1, 1)
		r.elector.Lose()
		r.elector.Lead() // before the call of the first term has ended
		synctest.Sleep(time.Second)
		if !errors.Is(cause, leader.ErrLeadershipLost) {
			t.Errorf("cause %v", cause)
		}
		require("second term, the first call goes on", 1, 1)
		synctest.Sleep(9 * time.Second)
		require("second term", 2, 1)
		r.elector.Lose()
		synctest.Sleep(time.Hour)
		require("standby again", 2, 0)
		const want = "INFO background loop cut short by a demotion loop=sweep error=broken"
		if lines := r.logs.With(""); len(lines) != 2 || lines[0] != want {
			t.Errorf("log %q, want %q twice", lines, want)
		}
	})
}

// T10: A function that returns nil before its term ends is called again in the next term.
func TestWhileLeaderThatReturnsEarlyWaitsForNextTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		calls := 0
		r.whileLeader(t, func(context.Context) error { calls++; return nil })
		for term := 1; term <= 2; term++ {
			r.elector.Lead()
			synctest.Sleep(time.Hour)
			if calls != term || r.running(t) != 0 {
				t.Errorf("%d calls in %d terms, running %v", calls, term, r.running(t))
			}
			if lines := r.logs.With(""); len(lines) != term || lines[0] != "INFO background loop done for this term loop=sweep" {
				t.Errorf("log %q in %d terms", lines, term)
			}
			r.elector.Lose()
			synctest.Sleep(time.Hour)
		}
	})
}

// T10: Run returns an error of the function and passes on a panic. The next Run calls the function again in the same
// term.
func TestWhileLeaderReturnsFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig()
		r.elector.Lead()
		calls := 0
		w := r.whileLeader(t, func(ctx context.Context) error {
			switch calls++; calls {
			case 1:
				return errBroken
			case 2:
				panic("boom")
			default:
				<-ctx.Done()
				return ctx.Err()
			}
		})
		if err := <-r.returned; !errors.Is(err, errBroken) || err.Error() != `loop: run "sweep": broken` {
			t.Errorf("Run = %v", err)
		}
		func() {
			defer func() {
				if value := recover(); value != "boom" {
					t.Errorf("Run panicked with %v", value)
				}
			}()
			_ = w.Run(t.Context())
		}()
		if r.running(t) != 0 {
			t.Error("still running after a panic")
		}
		r.run(t, w.Run)
		synctest.Sleep(time.Second)
		if calls != 3 || r.running(t) != 1 {
			t.Errorf("%d calls, running %v", calls, r.running(t))
		}
		if err := w.Run(t.Context()); err == nil ||
			!strings.Contains(err.Error(), `loop: run "sweep": Run is already active`) {
			t.Errorf("second Run = %v", err)
		}
		r.stop()
		if err := <-r.returned; err != nil {
			t.Errorf("Run = %v after its context ended", err)
		}
		if lines := r.logs.With(""); len(lines) != 0 {
			t.Errorf("log %q", lines)
		}
	})
}

// T10: When Run is stopped, it returns the function's error unless that only says that the context has ended.
func TestWhileLeaderReturnsFailureWhileStopping(t *testing.T) {
	for name, tc := range map[string]struct {
		end  func(ctx context.Context) error
		want string
	}{
		"nil":         {func(context.Context) error { return nil }, ""},
		"its error":   {func(ctx context.Context) error { return fmt.Errorf("drain: %w", ctx.Err()) }, ""},
		"its cause":   {func(ctx context.Context) error { return fmt.Errorf("drain: %w", context.Cause(ctx)) }, ""},
		"another one": {func(context.Context) error { return errBroken }, `loop: run "sweep": broken`},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig()
				r.elector.Lead()
				r.whileLeader(t, func(ctx context.Context) error {
					<-ctx.Done()
					return tc.end(ctx)
				})
				synctest.Sleep(time.Second)
				r.stop()
				if err := <-r.returned; err == nil && tc.want != "" || err != nil && err.Error() != tc.want {
					t.Errorf("Run = %v, want %q", err, tc.want)
				}
				if lines := r.logs.With(""); len(lines) != 0 {
					t.Errorf("log %q", lines)
				}
			})
		})
	}
}

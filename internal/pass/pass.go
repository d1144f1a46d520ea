// Package pass runs, logs and measures the passes of loops and scheduled jobs.
//
// A pass is one call of the application's function. [Runner.Call] runs it, and [Runner.End] counts its [Outcome]. These
// are two steps, because only the caller knows whether the term has lasted, and whether the result was recorded.
//
// A self-paced loop has no passes, because its function may run for a whole term. It uses [Runner.Watch] instead.
package pass

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/plexsphere/leader-exporter/internal/catch"
	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// A pass that is still running when the next one is due may hang, and is logged. These limits keep busy loops quiet,
// and warn about daily ones before an alert fires.
const (
	minPatience = time.Minute
	maxPatience = 10 * time.Minute
)

// Runner runs the passes of one loop.
type Runner struct {
	*Metrics
	Logger  *slog.Logger
	Every   time.Duration // the usual time from one pass to the next
	Timeout time.Duration // none if it is not positive
}

// Named returns a child of ctx for which other packages log with the loop's logger and name.
func (r Runner) Named(ctx context.Context) context.Context {
	return termctx.WithWork(ctx, r.loop, r.Logger)
}

// Call runs one pass, whose outcome is Succeeded, Failed or Panicked. It logs a panic and returns it as an error.
func (r Runner) Call(ctx context.Context, pass func(context.Context) error) (Outcome, error) {
	r.beginPass()
	defer r.endPass()

	warning := r.warnIfSlow(ctx)
	defer warning.Stop()

	limited, cancel := r.withTimeout(ctx)
	defer cancel()

	panicked, err := catch.Call(func() error { return pass(r.Named(limited)) })
	switch {
	case panicked != nil:
		return Panicked, r.reportPanic(ctx, panicked)
	case err == nil:
		return Succeeded, nil
	case limited.Err() != nil && ctx.Err() == nil:
		return Failed, fmt.Errorf("not finished within its Timeout of %v: %w", r.Timeout, err)
	default:
		return Failed, err
	}
}

// warnIfSlow logs that the pass may hang, unless the timer is stopped first. A pass within its Timeout is not slow,
// and one that outlasts it by minPatience always is.
func (r Runner) warnIfSlow(ctx context.Context) *time.Timer {
	patience := min(max(r.Every, minPatience), maxPatience)
	hint := "if it hangs, give it a Timeout, and pass its context to every query and request"
	if r.Timeout > 0 {
		patience = r.Timeout + min(max(patience-r.Timeout, 0), minPatience)
		hint = "if it hangs, pass its context to every query and request"
	}

	return time.AfterFunc(patience, func() {
		r.Logger.WarnContext(ctx, "background loop tick is still running", slog.String("loop", r.loop),
			termctx.Due(ctx), slog.Duration("after", patience), slog.String("hint", hint))
	})
}

func (r Runner) withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if r.Timeout <= 0 {
		return ctx, func() {}
	}
	return termctx.WithTimeout(ctx, r.Timeout)
}

// reportPanic logs the panic with its stack, and returns an error without the stack.
func (r Runner) reportPanic(ctx context.Context, panicked *catch.Panic) error {
	r.Logger.ErrorContext(ctx, "background loop tick panicked", slog.String("loop", r.loop), termctx.Due(ctx),
		slog.Any("panic", panicked.Value), slog.String("stack", string(panicked.Stack)))
	return fmt.Errorf("plexsphere: background loop %q: tick panicked: %v", r.loop, panicked.Value)
}

// End counts a pass. It logs err unless the pass was lost.
func (r Runner) End(ctx context.Context, took time.Duration, outcome Outcome, err error) {
	switch outcome {
	case Succeeded:
		r.Succeeded(time.Now())
	case Failed, Panicked, PanickedAndLost:
		r.addFailure()
		termctx.From(ctx).NoteFailure()
	case Lost: // The pass neither adds to the failures in a row nor ends them.
	}

	r.ticks.WithLabelValues(r.loop, outcome.result()).Inc()
	r.duration.WithLabelValues(r.loop).Observe(took.Seconds())

	if err != nil && !outcome.IsLost() {
		r.Logger.WarnContext(ctx, "background loop tick failed", slog.String("loop", r.loop), termctx.Due(ctx),
			slog.Any("error", err))
	}
}

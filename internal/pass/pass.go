// Package pass runs, logs and measures the passes of loops and scheduled jobs.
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

// Call runs one pass. It logs a panic and returns it as an error.
func (r Runner) Call(ctx context.Context, pass func(context.Context) error) (Outcome, error) {
	defer r.Begin()()
	patience := max(min(max(r.Every, minPatience), maxPatience), r.Timeout)
	warning := time.AfterFunc(patience, func() {
		r.Logger.WarnContext(ctx, "background loop tick is still running", slog.String("loop", r.loop),
			slog.Duration("after", patience))
	})
	defer warning.Stop()
	limited, cancel := ctx, context.CancelFunc(func() {})
	if r.Timeout > 0 {
		limited, cancel = context.WithTimeout(ctx, r.Timeout)
	}
	defer cancel()
	p, err := catch.Call(func() error { return pass(r.Named(limited)) })
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		err = fmt.Errorf("not finished within Config.Timeout of %v: %w", r.Timeout, err)
	}
	if p == nil {
		return Succeeded.WithError(err), err
	}
	r.Logger.ErrorContext(ctx, "background loop tick panicked", slog.String("loop", r.loop),
		slog.Any("panic", p.Value), slog.String("stack", string(p.Stack)))
	return Panicked, fmt.Errorf("plexsphere: background loop %q: tick panicked: %v", r.loop, p.Value)
}

// End counts a pass. It logs err unless the pass was lost.
func (r Runner) End(ctx context.Context, took time.Duration, outcome Outcome, err error) {
	switch outcome {
	case Succeeded:
		r.Succeeded(time.Now())
	case Failed, Panicked, PanickedAndLost:
		r.set(func() { r.state.failures++ })
		termctx.From(ctx).NoteFailure()
	case Lost: // The pass neither adds to the failures in a row nor ends them.
	}

	r.ticks.WithLabelValues(r.loop, outcome.result()).Inc()
	r.duration.WithLabelValues(r.loop).Observe(took.Seconds())

	if err != nil && !outcome.IsLost() {
		r.Logger.WarnContext(ctx, "background loop tick failed", slog.String("loop", r.loop), slog.Any("error", err))
	}
}

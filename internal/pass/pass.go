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
func (r Runner) Call(ctx context.Context, pass func(context.Context) error) (panicked bool, err error) {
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
		return false, err
	}
	r.Logger.ErrorContext(ctx, "background loop tick panicked", slog.String("loop", r.loop),
		slog.Any("panic", p.Value), slog.String("stack", string(p.Stack)))
	return true, fmt.Errorf("plexsphere: background loop %q: tick panicked: %v", r.loop, p.Value)
}

// End counts a pass and logs its failure. isLost says that the end of the term or of the loop has cut it short.
func (r Runner) End(ctx context.Context, took time.Duration, panicked, isLost bool, err error) {
	result := resultOK
	switch {
	case panicked:
		result = resultPanic
	case isLost:
		result = resultLost
	case err != nil:
		result = resultError
	default:
		r.Succeeded(time.Now())
	}
	if result == resultError || result == resultPanic {
		r.set(func() { r.state.failures++ })
		termctx.From(ctx).NoteFailure()
	}
	r.ticks.WithLabelValues(r.loop, result).Inc()
	r.duration.WithLabelValues(r.loop).Observe(took.Seconds())
	if err != nil && !isLost {
		r.Logger.WarnContext(ctx, "background loop tick failed", slog.String("loop", r.loop), slog.Any("error", err))
	}
}

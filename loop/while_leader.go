package loop

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"

	"github.com/plexsphere/leader-exporter/internal/catch"
	"github.com/plexsphere/leader-exporter/internal/pass"
	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// WhileLeader calls a long-running function once per term, while its replica leads. Create one with [NewWhileLeader].
type WhileLeader struct {
	config Config
	run    func(ctx context.Context) error
	runner pass.Runner
	busy   atomic.Bool // Run is active
}

// NewWhileLeader returns a [WhileLeader] that calls run in each term. It returns an error if the Config has no Name or
// Leader, if run is nil, or if the Registerer refuses a metric or already has a different one with the same name.
func NewWhileLeader(cfg Config, run func(ctx context.Context) error) (*WhileLeader, error) {
	cfg = cfg.withDefaults()
	if err := cfg.validate(run); err != nil {
		return nil, fmt.Errorf("loop: new while-leader %q: %w", cfg.Name, err)
	}

	metrics, err := pass.Register(cfg.Registerer, cfg.Name, cfg.Logger)
	if err != nil {
		return nil, fmt.Errorf("loop: new while-leader %q: %w", cfg.Name, err)
	}

	runner := pass.Runner{Metrics: metrics, Logger: cfg.Logger}
	return &WhileLeader{config: cfg, run: run, runner: runner}, nil
}

// Run calls the function once in each term of this replica, until ctx ends. It then returns nil. The function's context
// ends when the replica loses leadership. If the function goes on after that, the metrics show it as a running pass,
// and a warning is logged after a minute.
//
// If the function returns nil before its term ends, Run calls it again in the next term. If it returns an error before
// its term ends, Run returns that error. Run the WhileLeader under a worker.Supervisor, which then calls Run again. An
// error after the replica has lost leadership is logged and is not a failure.
//
// If ctx ends, Run returns the function's error unless it wraps the error or the cause of the function's context.
//
// Run passes on a panic of the function. You can call Run again after it has returned or panicked. A second call at the
// same time returns an error.
func (w *WhileLeader) Run(ctx context.Context) error {
	if !w.busy.CompareAndSwap(false, true) {
		return fmt.Errorf("loop: run %q: Run is already active", w.config.Name)
	}
	defer w.busy.Store(false)

	deactivate := w.runner.Activate()
	defer deactivate()

	for {
		term, cancel, err := w.config.Leader.Wait(ctx)
		if err != nil {
			return nil // Wait fails only when ctx has ended.
		}

		err = w.lead(ctx, term)
		cancel()
		if err != nil {
			return fmt.Errorf("loop: run %q: %w", w.config.Name, err)
		}
	}
}

// lead calls the function and waits for the end of the term. If the function fails, lead returns its error at once.
func (w *WhileLeader) lead(ctx, term context.Context) error {
	err := catch.Readable(w.runner.Watch(term, w.run))

	switch endingOf(ctx, term, err) {
	case callFailed:
		termctx.From(term).NoteFailure()
		return err
	case callFinishedEarly:
		w.config.Logger.InfoContext(ctx, "background loop done for this term", slog.String("loop", w.config.Name))
	case callDemoted:
		w.config.Logger.InfoContext(ctx, "background loop cut short by a demotion",
			slog.String("loop", w.config.Name), slog.Any("error", err))
	case callEndedWithTerm:
	}

	<-term.Done() // Otherwise Run would call the function again in the same term.
	return nil
}

// ending says how a call of the function has ended.
type ending int

const (
	callFailed        ending = iota // It has returned an error that the end of the term does not explain.
	callFinishedEarly               // It has returned nil during its term.
	callDemoted                     // It has returned an error after the replica had lost leadership.
	callEndedWithTerm               // It has returned nil after its term, or its context's error at a stop.
)

// endingOf judges a call that has just returned err. ctx is that of Run.
func endingOf(ctx, term context.Context, err error) ending {
	isInTerm := term.Err() == nil
	isStopping := ctx.Err() != nil

	switch {
	case isInTerm && err == nil:
		return callFinishedEarly
	case isInTerm:
		return callFailed
	case err == nil:
		return callEndedWithTerm
	case !isStopping:
		return callDemoted
	case isContextError(term, err):
		return callEndedWithTerm
	default:
		return callFailed
	}
}

// isContextError reports whether err wraps the error or the cause of the ended context.
func isContextError(ctx context.Context, err error) bool {
	return errors.Is(err, ctx.Err()) || errors.Is(err, context.Cause(ctx))
}

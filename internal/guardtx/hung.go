package guardtx

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// A function that ignores the end of its context would keep the locks of its transaction for as long as it hangs. So
// another goroutine ends that transaction. It uses only the lifeline and fields that no longer change, because pgx is
// not safe for concurrent use.

const (
	shortestPatience = time.Second
	longestPatience  = time.Minute // The manual gives this deadline to a step that must not be cut short.
)

// EndIfHung also ends tx if its function goes on after ctx, which may end before the transaction's own context. Call
// stop when the function has returned. It does nothing unless tx comes from this package and has a connection.
func EndIfHung(ctx context.Context, tx pgx.Tx) (stop func() bool) {
	x, isGuarded := tx.(*transaction)
	if !isGuarded || x.line.ended == nil {
		return func() bool { return false }
	}

	began := time.Now()
	return context.AfterFunc(ctx, func() { x.endAfter(ctx, patience(ctx, time.Since(began))) })
}

// patience returns how long a function may go on after ctx, which has ended when the function had run for that time. It
// may be finishing a step with a deadline of its own, which the manual wants much shorter than the Timeout.
func patience(ctx context.Context, ran time.Duration) time.Duration {
	if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return longestPatience
	}

	// A deadline that the application has set itself has no Timeout.
	timeout := max(termctx.TimeoutOf(ctx), ran)
	return max(shortestPatience, min(timeout, longestPatience))
}

// endAfter waits, and then ends the transaction. It returns as soon as the commit or the rollback begins, so that it
// does not keep the transaction in memory.
func (x *transaction) endAfter(ctx context.Context, wait time.Duration) {
	if closesWithin(x.line.ended, wait) {
		return
	}

	identity, isCut := x.line.cut(context.Cause(ctx), x.term.Grace())
	if !isCut {
		return
	}

	logger := x.term.LoggerFor(ctx)
	if function := runtime.FuncForPC(x.owner.code); function != nil {
		logger = logger.With(slog.String("function", function.Name()))
	}
	logger.WarnContext(ctx, "background transaction is rolled back, because its function is still running",
		slog.Any("cause", context.Cause(ctx)), slog.Duration("after", wait.Round(time.Millisecond)),
		slog.String("hint", "pass the function's context to every query and request, or give the step its own deadline"))

	// Without the mark, nothing would tell the transaction from a later one.
	if identity == "" {
		return
	}

	// After a network fault, the server has noticed neither the cancel request nor the closed socket.
	x.endSession(identity, logger)
}

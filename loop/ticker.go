package loop

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// A pass that is still running when the next tick is due may hang, and is logged. These limits keep busy loops quiet,
// and warn about daily ones before an alert fires.
const (
	minPatience = time.Minute
	maxPatience = 10 * time.Minute
)

// Ticker runs a pass at a fixed interval while its replica leads. Create one with [NewTicker].
type Ticker struct {
	config  Config
	pass    func(ctx context.Context) error
	metrics *metrics
	busy    atomic.Bool // Run or Boot is active

	mu         sync.Mutex
	lastResult error // returned by Ready; guarded by mu
}

// NewTicker returns a [Ticker] that runs pass. It returns an error if the Config has no Name, Every or Leader, if pass
// is nil, or if the Registerer refuses a metric or already has a different one with the same name.
func NewTicker(cfg Config, pass func(ctx context.Context) error) (*Ticker, error) {
	cfg = cfg.withDefaults()
	err := cfg.validate(pass == nil)
	if cfg.Every <= 0 {
		err = errors.Join(err, fmt.Errorf("Config.Every is %v, want more than 0", cfg.Every))
	}
	if err != nil {
		return nil, fmt.Errorf("loop: new ticker %q: %w", cfg.Name, err)
	}
	metrics, err := register(cfg.Registerer, cfg.Name)
	if err != nil {
		return nil, fmt.Errorf("loop: new ticker %q: %w", cfg.Name, err)
	}
	metrics.addTicks(cfg.Name)
	return &Ticker{config: cfg, pass: pass, metrics: metrics}, nil
}

// Boot runs one pass even if the replica does not lead, to catch up on work that became due while the process was down.
// It returns the result of the pass. Ready reports the same result until the first tick.
//
// The pass has no term, so leader.BeginFunc does nothing in it and returns leader.ErrNoTerm. That is no failure: Boot
// returns nil, and the guarded work waits for the first tick.
//
// Call Boot before Run, and before the replica reports that it is ready.
func (t *Ticker) Boot(ctx context.Context) error {
	if !t.busy.CompareAndSwap(false, true) {
		return fmt.Errorf("loop: boot %q: Run or Boot is already active", t.config.Name)
	}
	defer t.busy.Store(false)
	_, err := t.call(ctx)
	if onlyNeedsTerm(err) {
		t.config.Logger.InfoContext(ctx, "background loop leaves guarded work to its first tick",
			slog.String("loop", t.config.Name))
		err = nil
	}
	t.report(err)
	return err
}

// onlyNeedsTerm reports whether err is leader.ErrNoTerm, and was joined with no other error.
func onlyNeedsTerm(err error) bool {
	var joined interface{ Unwrap() []error }
	if errors.As(err, &joined) && slices.ContainsFunc(joined.Unwrap(), func(e error) bool { return !onlyNeedsTerm(e) }) {
		return false
	}
	return errors.Is(err, termctx.ErrNoTerm)
}

// Run runs a pass at each tick while the replica leads, until ctx ends. It then returns nil. The first tick comes after
// one Config.Every.
//
// If ctx ends during a pass, the pass's context ends too, and Run waits for the pass. A pass that takes longer than
// Every delays the next tick, and the ticks after that are skipped.
//
// You can call Run again after it has returned. It returns an error while another Run or Boot is active.
func (t *Ticker) Run(ctx context.Context) error {
	if !t.busy.CompareAndSwap(false, true) {
		return fmt.Errorf("loop: run %q: Run or Boot is already active", t.config.Name)
	}
	defer t.busy.Store(false)
	ticker := time.NewTicker(t.config.Every)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		if ctx.Err() != nil {
			return nil
		}
		t.tick(ctx)
	}
}

// tick runs a pass if the replica leads, and records its result.
func (t *Ticker) tick(ctx context.Context) {
	var called, panicked bool
	var took time.Duration
	kept, err := t.config.Leader.Do(ctx, func(term context.Context) (err error) {
		called = true
		start := time.Now()
		panicked, err = t.call(term)
		took = time.Since(start)
		return err
	})
	if !called {
		t.report(nil) // a standby is always ready
		return
	}
	result := resultOf(kept, panicked, err, ctx.Err())
	t.metrics.tick(t.config.Name, result, took)
	switch {
	case result == resultLost, !kept:
		return
	case err != nil:
		t.config.Logger.WarnContext(ctx, "background loop tick failed", slog.String("loop", t.config.Name),
			slog.Any("error", err))
	}
	t.report(err)
}

// resultOf returns the result of a pass. kept reports whether the term outlasted the pass, stopped is the error of the
// loop's own context.
func resultOf(kept, panicked bool, err, stopped error) result {
	switch {
	case panicked:
		return resultPanic
	case !kept, err != nil && stopped != nil:
		return resultLost
	case err != nil:
		return resultError
	default:
		return resultOK
	}
}

// call runs one pass. It logs a panic and returns it as an error.
func (t *Ticker) call(ctx context.Context) (panicked bool, err error) {
	defer t.metrics.begin(t.config.Name)()
	patience := min(max(t.config.Every, minPatience), maxPatience)
	warning := time.AfterFunc(patience, func() {
		t.config.Logger.WarnContext(ctx, "background loop tick is still running", slog.String("loop", t.config.Name),
			slog.Duration("after", patience))
	})
	defer warning.Stop()
	p, err := call(func() error { return t.pass(ctx) })
	if p == nil {
		return false, err
	}
	t.config.Logger.ErrorContext(ctx, "background loop tick panicked", slog.String("loop", t.config.Name),
		slog.Any("panic", p.value), slog.String("stack", string(p.stack)))
	return true, fmt.Errorf("plexsphere: background loop %q: tick panicked: %v", t.config.Name, p.value)
}

// report sets the error that Ready returns.
func (t *Ticker) report(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastResult = err
}

// Ready is the loop's readiness probe. It returns the error of the last pass, or nil if that succeeded or there was
// none. On a standby, it returns nil from the next tick on. A pass that ended because leadership was lost does not
// change the result.
//
// Ready never blocks and ignores ctx, which is there to match the signature of other probes.
func (t *Ticker) Ready(context.Context) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lastResult
}

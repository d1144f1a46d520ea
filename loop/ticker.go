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

	passes "github.com/plexsphere/leader-exporter/internal/pass"
	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// Ticker runs a pass at a fixed interval while its replica leads. Create one with [NewTicker].
//
// Each process counts from its own start, unless you set Config.AtTermStart. With that, a period can be up to an hour.
// For longer ones, use package schedule.
type Ticker struct {
	config Config
	pass   func(ctx context.Context) error
	runner passes.Runner
	due    atomic.Pointer[time.Time] // the first tick after the last one that succeeded or found a standby
	busy   atomic.Bool               // Run or Boot is active

	lastTerm uint64 // in which a pass ran; only Run uses it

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
	metrics, err := passes.Register(cfg.Registerer, cfg.Name, cfg.Logger)
	if err != nil {
		return nil, fmt.Errorf("loop: new ticker %q: %w", cfg.Name, err)
	}
	if cfg.Every > time.Hour || cfg.Every == time.Hour && !cfg.AtTermStart {
		cfg.Logger.WarnContext(context.Background(), "background loop has a long period", slog.String("loop", cfg.Name),
			slog.Duration("every", cfg.Every), slog.String("hint", "each restart begins it anew: use package schedule"))
	}
	t := &Ticker{config: cfg, pass: pass}
	t.runner = passes.Runner{Metrics: metrics, Logger: cfg.Logger, Every: cfg.Every, Timeout: cfg.Timeout}
	t.due.Store(new(time.Now().Add(cfg.Every)))
	metrics.AddPasses(cfg.Every, cfg.Timeout, func() (time.Time, bool) { return *t.due.Load(), true })
	return t, nil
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
	_, err := t.runner.Call(ctx, t.pass)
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
// one Config.Every, or earlier with Config.AtTermStart.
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
	defer t.runner.Activate()()
	ticker := time.NewTicker(t.config.Every)
	defer ticker.Stop()
	start := time.Now()
	t.due.Store(new(start.Add(t.config.Every)))
	t.lastTerm = 0
	began, stop := t.watchTerms(ctx)
	defer stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		case term := <-began:
			if term != 0 && term == t.lastTerm { // a tick has come at the same moment
				continue
			}
			start = time.Now()
			ticker.Reset(t.config.Every)
			t.due.Store(new(start))
		}
		if ctx.Err() != nil {
			return nil
		}
		if t.tick(ctx) {
			t.due.Store(new(time.Now().Add(t.config.Every - time.Since(start)%t.config.Every)))
		}
	}
}

// watchTerms reports the fence of each term that begins, if Config.AtTermStart is set. It clears the probe and the
// failures when a term ends, because the next tick can be an hour away.
func (t *Ticker) watchTerms(ctx context.Context) (_ <-chan uint64, stop func()) {
	began := make(chan uint64)
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for t.config.AtTermStart && ctx.Err() == nil {
			term, leave, err := t.config.Leader.Wait(ctx)
			if err != nil {
				return
			}
			select {
			case began <- fenceOf(term):
			case <-term.Done():
			}
			<-term.Done()
			if leave(); ctx.Err() == nil {
				t.report(nil)
				t.runner.NotDue()
			}
		}
	})
	return began, func() { cancel(); watching.Wait() }
}

// fenceOf returns the fence of the term, or 0 if the Leader is not one of ours.
func fenceOf(term context.Context) uint64 {
	if t := termctx.From(term); t != nil {
		return t.Fence
	}
	return 0
}

// tick runs a pass if the replica leads, and records its result. It returns false if the work is still due.
func (t *Ticker) tick(ctx context.Context) bool {
	var called bool
	var outcome passes.Outcome
	var took time.Duration
	kept, err := t.config.Leader.Do(t.runner.Named(ctx), func(term context.Context) (err error) {
		called, t.lastTerm = true, fenceOf(term)
		start := time.Now()
		outcome, err = t.runner.Call(term, t.pass)
		took = time.Since(start)
		return err
	})
	if !called {
		t.report(nil) // a standby is always ready
		t.runner.NotDue()
		return true
	}
	outcome = outcome.WithError(err)
	if !kept || outcome == passes.Failed && ctx.Err() != nil {
		outcome = outcome.CutShort()
	}
	t.runner.End(ctx, took, outcome, err)
	if !outcome.IsLost() {
		t.report(err)
	}
	return !outcome.IsLost() && err == nil
}

// report sets the error that Ready returns.
func (t *Ticker) report(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastResult = err
}

// Ready is the loop's readiness probe. It returns the error of the last pass, or nil if that succeeded or there was
// none. On a standby, it returns nil from the next tick on, or from the end of the term with Config.AtTermStart. A pass
// that ended because leadership was lost does not change the result.
//
// Ready never blocks and ignores ctx, which is there to match the signature of other probes.
func (t *Ticker) Ready(context.Context) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lastResult
}

package worker

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/plexsphere/leader-exporter/internal/catch"
)

// This file shows the life of one worker. doc.go has the diagram.

// worker is a function that the Supervisor keeps running.
type worker struct {
	name string
	run  func(ctx context.Context) error

	// Only the goroutine of supervise uses this field.
	restarts []time.Time // those within Window, oldest first

	// Supervisor.mu guards these fields. Between two attempts, only supervise changes health, so it reads that freely.
	health      health
	lastFailure error // of an exhausted worker
	isAlive     bool  // supervise has begun and has not returned
	staysReady  bool  // Ready ignores the worker
}

// health says whether a worker has used up its restart budget.
type health int

const (
	withinBudget health = iota // A failure leads to a restart after a backoff.
	exhausted                  // Ready fails. The worker runs again only with Config.RetryExhausted.
)

// supervise runs the worker until ctx ends, or until the worker is finished or exhausted for good.
func (s *Supervisor) supervise(ctx context.Context, w *worker) {
	s.set(func() { w.isAlive = true })
	defer s.set(func() { w.isAlive = false })

	for ctx.Err() == nil {
		err := s.attempt(ctx, w)
		if ctx.Err() != nil {
			s.logStop(ctx, w, err)
			return
		}
		if err == nil {
			s.config.Logger.InfoContext(ctx, "background worker finished", slog.String("worker", w.name))
			return
		}

		wait := s.handleFailure(ctx, w, err)
		if w.health == exhausted && !s.config.retriesExhausted() {
			return
		}
		if !sleep(ctx, wait) {
			return
		}

		w.restarts = append(w.restarts, time.Now())
		s.metrics.restarts.WithLabelValues(w.name).Inc()
	}
}

// attempt runs the worker once.
func (s *Supervisor) attempt(ctx context.Context, w *worker) error {
	if w.health == exhausted {
		return s.retry(ctx, w)
	}
	return s.call(ctx, w)
}

// retry is an attempt of an exhausted worker. The worker recovers if it finishes or lasts for Config.RetryExhausted.
func (s *Supervisor) retry(ctx context.Context, w *worker) error {
	w.restarts = nil // If the worker recovers, its budget is whole again.

	recoverOnce := sync.OnceFunc(func() { s.markRecovered(ctx, w) })
	timer := time.AfterFunc(s.config.RetryExhausted, recoverOnce)
	err := s.call(ctx, w)
	hasLasted := !timer.Stop()

	switch {
	case hasLasted:
		recoverOnce() // This waits for the timer's call, which may still be under way.
	case ctx.Err() != nil: // A stop says nothing about the worker's health.
	case err == nil:
		recoverOnce()
	default:
		s.set(func() { w.lastFailure = err })
	}
	return err
}

// call calls the worker's function.
func (s *Supervisor) call(ctx context.Context, w *worker) error {
	up := s.metrics.up.WithLabelValues(w.name)
	up.Set(1)
	defer up.Set(0)

	return s.guard(ctx, w.name, func() error { return w.run(ctx) })
}

// guard calls fn. It logs and counts a panic, and returns it as an error.
func (s *Supervisor) guard(ctx context.Context, name string, fn func() error) error {
	panicked, err := catch.Call(fn)
	if panicked == nil {
		return err
	}

	s.metrics.panics.WithLabelValues(name).Inc()
	s.config.Logger.ErrorContext(ctx, "background worker panicked",
		slog.String("worker", name), slog.Any("panic", panicked.Value), slog.String("stack", string(panicked.Stack)))
	return (*PanicError)(panicked)
}

// logStop logs the error of a worker that was stopped, unless the error only says that its context has ended.
func (s *Supervisor) logStop(ctx context.Context, w *worker, err error) {
	if err == nil || errors.Is(err, ctx.Err()) || errors.Is(err, context.Cause(ctx)) {
		return
	}
	s.config.Logger.WarnContext(ctx, "background worker failed", slog.String("worker", w.name), slog.Any("error", err))
}

// handleFailure logs a failure, and exhausts a worker that has no restart left. It returns the wait before the next
// attempt, if there is one.
func (s *Supervisor) handleFailure(ctx context.Context, w *worker, err error) (wait time.Duration) {
	switch {
	case w.health == exhausted:
		wait = s.config.RetryExhausted
	case w.mayRestart(time.Now(), s.config):
		wait = s.config.backoff(len(w.restarts))
	default:
		s.markExhausted(ctx, w, err)
		return s.config.RetryExhausted
	}

	s.config.Logger.WarnContext(ctx, "background worker failed",
		slog.String("worker", w.name), slog.Any("error", err), slog.Duration("restart_in", wait))
	return wait
}

// mayRestart reports whether the worker has restarts left. It drops the restarts that are older than Window.
func (w *worker) mayRestart(now time.Time, cfg Config) bool {
	for len(w.restarts) > 0 && now.Sub(w.restarts[0]) >= cfg.Window {
		w.restarts = w.restarts[1:]
	}
	return len(w.restarts) < cfg.Restarts
}

// markExhausted reports that the worker has used up its budget, and calls Config.OnExhausted.
func (s *Supervisor) markExhausted(ctx context.Context, w *worker, err error) {
	s.set(func() {
		w.health = exhausted
		w.lastFailure = err
	})

	s.metrics.exhausted.WithLabelValues(w.name).Set(1)
	s.config.Logger.ErrorContext(ctx, "background worker exhausted its restart budget", slog.String("worker", w.name),
		slog.Any("error", err), slog.Int("restarts", s.config.Restarts), slog.Duration("window", s.config.Window))

	if s.config.OnExhausted != nil {
		_ = s.guard(ctx, w.name, func() error {
			s.config.OnExhausted(ctx, w.name, err)
			return nil
		})
	}
}

// markRecovered undoes markExhausted. The timer of retry may call it while the worker runs.
func (s *Supervisor) markRecovered(ctx context.Context, w *worker) {
	s.set(func() {
		w.health = withinBudget
		w.lastFailure = nil
	})

	s.metrics.exhausted.WithLabelValues(w.name).Set(0)
	s.config.Logger.InfoContext(ctx, "background worker recovered", slog.String("worker", w.name))
}

// set changes the state of a worker while holding mu.
func (s *Supervisor) set(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

// sleep waits for d. It returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()

	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return true
	}
}

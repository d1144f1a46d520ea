package worker

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/plexsphere/leader-exporter/internal/catch"
)

// worker is one worker. The goroutine of supervise owns restarts. Supervisor.mu guards the fields after it.
type worker struct {
	name     string
	run      func(ctx context.Context) error
	restarts []time.Time // within Window, oldest first

	alive      bool  // its goroutine runs
	exhausted  error // the last failure of an exhausted worker, else nil
	staysReady bool  // Ready ignores it
}

// supervise runs the worker until ctx ends, or until the worker is finished or exhausted for good.
func (s *Supervisor) supervise(ctx context.Context, w *worker) {
	s.set(func() { w.alive = true })
	defer s.set(func() { w.alive = false })
	for ctx.Err() == nil {
		attempt, wait := s.attempt, s.config.RetryExhausted
		if w.exhausted != nil {
			attempt = s.retry
		}
		switch err := attempt(ctx, w); {
		case ctx.Err() != nil:
			s.logEnd(ctx, w, err)
			return
		case err == nil:
			s.config.Logger.InfoContext(ctx, "background worker finished", slog.String("worker", w.name))
			return
		case w.exhausted == nil && !w.mayRestart(time.Now(), s.config):
			s.exhaust(ctx, w, err)
		default:
			if w.exhausted == nil {
				wait = s.config.backoff(len(w.restarts))
			}
			s.config.Logger.WarnContext(ctx, "background worker failed",
				slog.String("worker", w.name), slog.Any("error", err), slog.Duration("restart_in", wait))
		}
		if wait <= 0 || !sleep(ctx, wait) {
			return
		}
		w.restarts = append(w.restarts, time.Now())
		s.metrics.restarts.WithLabelValues(w.name).Inc()
	}
}

// retry is an attempt of an exhausted worker. The worker recovers if it finishes or lasts for Config.RetryExhausted.
func (s *Supervisor) retry(ctx context.Context, w *worker) error {
	w.restarts = nil
	heal := sync.OnceFunc(func() {
		s.set(func() { w.exhausted = nil })
		s.metrics.exhausted.WithLabelValues(w.name).Set(0)
		s.config.Logger.InfoContext(ctx, "background worker recovered", slog.String("worker", w.name))
	})
	timer := time.AfterFunc(s.config.RetryExhausted, heal)
	err := s.attempt(ctx, w)
	switch {
	case !timer.Stop(), err == nil && ctx.Err() == nil:
		heal() // waits for the timer's call
	case ctx.Err() == nil:
		s.set(func() { w.exhausted = err })
	}
	return err
}

// mayRestart reports whether the worker has restarts left. It drops the restarts that are older than Window.
func (w *worker) mayRestart(now time.Time, cfg Config) bool {
	for len(w.restarts) > 0 && now.Sub(w.restarts[0]) >= cfg.Window {
		w.restarts = w.restarts[1:]
	}
	return len(w.restarts) < cfg.Restarts
}

// attempt calls the worker's function once.
func (s *Supervisor) attempt(ctx context.Context, w *worker) error {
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

// logEnd logs the error of a worker that was stopped, unless the error only says that its context has ended.
func (s *Supervisor) logEnd(ctx context.Context, w *worker, err error) {
	if err != nil && !errors.Is(err, ctx.Err()) && !errors.Is(err, context.Cause(ctx)) {
		s.config.Logger.WarnContext(ctx, "background worker failed", slog.String("worker", w.name), slog.Any("error", err))
	}
}

// exhaust marks the worker as exhausted and calls Config.OnExhausted.
func (s *Supervisor) exhaust(ctx context.Context, w *worker, err error) {
	s.set(func() { w.exhausted = err })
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

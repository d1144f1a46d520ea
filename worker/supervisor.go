package worker

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/plexsphere/leader-exporter/internal/readiness"
)

// Supervisor runs workers and restarts those that fail. Create one with [New].
type Supervisor struct {
	config  Config
	metrics *metrics

	mu         sync.Mutex // guards the fields below and the state of each worker
	workers    []*worker  // in the order of Add
	named      map[string]*worker
	hasStarted bool // Run was called, so the list of workers is final
}

// New returns a [Supervisor] without workers. It returns an error if the Config contradicts itself, or if the
// Registerer refuses a metric or already has a different one with the same name.
func New(cfg Config) (*Supervisor, error) {
	cfg = cfg.withDefaults()
	if err := cfg.validate(); err != nil {
		return nil, fmt.Errorf("worker: new supervisor: %w", err)
	}

	metrics, err := register(cfg.Registerer)
	if err != nil {
		return nil, fmt.Errorf("worker: new supervisor: %w", err)
	}

	return &Supervisor{config: cfg, metrics: metrics, named: map[string]*worker{}}, nil
}

// Add adds a worker. Its function run should return when its context ends.
//
// If run returns nil earlier, the worker is finished and is not restarted. If it returns an error, panics or calls
// runtime.Goexit, it is called again after a backoff.
//
// Add returns an error if the name is empty, not valid UTF-8 or already in use, if run is nil, and after Run has
// started.
func (s *Supervisor) Add(name string, run func(ctx context.Context) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if err := s.refusalLocked(name, run); err != nil {
		return fmt.Errorf("worker: add %q: %w", name, err)
	}

	w := &worker{name: name, run: run}
	s.metrics.add(name)
	s.named[name] = w
	s.workers = append(s.workers, w)
	return nil
}

// refusalLocked returns why the worker cannot be added, or nil. The caller holds mu.
func (s *Supervisor) refusalLocked(name string, run func(context.Context) error) error {
	switch {
	case s.hasStarted:
		return errors.New("the supervisor is already running")
	case name == "" || !utf8.ValidString(name):
		return errors.New("the name is empty or not valid UTF-8")
	case run == nil:
		return errors.New("the function is nil")
	case s.named[name] != nil:
		return errors.New("the name is already in use")
	default:
		return nil
	}
}

// StayReady makes [Supervisor.Ready] ignore the worker of that name. Its failures are still logged and counted. It
// returns an error if no such worker was added.
func (s *Supervisor) StayReady(name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	w, exists := s.named[name]
	if !exists {
		return fmt.Errorf("worker: stay ready: there is no worker %q", name)
	}

	w.staysReady = true
	return nil
}

// Run starts all workers and restarts those that fail, until ctx ends. It keeps running when all workers are finished
// or exhausted.
//
// After ctx has ended, Run waits for the workers and returns nil. If some still run after Config.StopTimeout, it
// returns an error with their names. A Supervisor runs only once: a second call returns an error.
func (s *Supervisor) Run(ctx context.Context) error {
	workers, err := s.start()
	if err != nil {
		return err
	}

	var running sync.WaitGroup
	for _, w := range workers {
		running.Go(func() { s.supervise(ctx, w) })
	}

	<-ctx.Done()
	if s.awaitEnd(&running) {
		return nil
	}
	return s.reportStuck(ctx)
}

// start returns the workers and prevents further ones from being added.
func (s *Supervisor) start() ([]*worker, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.hasStarted {
		return nil, errors.New("worker: run: a supervisor runs only once")
	}

	s.hasStarted = true
	return s.workers, nil
}

// awaitEnd waits until all workers have ended. It returns false if Config.StopTimeout passes first.
func (s *Supervisor) awaitEnd(running *sync.WaitGroup) bool {
	if s.config.StopTimeout < 0 {
		running.Wait()
		return true
	}

	// This goroutine runs longer than Run only if a worker does.
	ended := make(chan struct{})
	go func() {
		running.Wait()
		close(ended)
	}()

	timer := time.NewTimer(s.config.StopTimeout)
	defer timer.Stop()

	select {
	case <-ended:
		return true
	case <-timer.C:
		return false
	}
}

// reportStuck logs the workers that have not stopped, and returns an error with their names.
func (s *Supervisor) reportStuck(ctx context.Context) error {
	stuck := s.aliveWorkers()
	if len(stuck) == 0 {
		return nil // The last one has just ended.
	}

	s.config.Logger.WarnContext(ctx, "background workers did not stop", slog.Any("workers", stuck))
	return fmt.Errorf("worker: run: still running %v after the end of the context: %s", s.config.StopTimeout,
		strings.Join(stuck, ", "))
}

func (s *Supervisor) aliveWorkers() (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, w := range s.workers {
		if w.isAlive {
			names = append(names, w.name)
		}
	}
	return names
}

// Ready is a readiness probe. It returns an error that names each exhausted worker with its last failure, or nil if
// there is none. An exhausted worker is reported until it recovers; see Config.RetryExhausted. Ready never blocks and
// ignores ctx, which is there to match the signature of other probes.
//
// The error contains those of the workers. They can contain secrets, so do not serve its text.
func (s *Supervisor) Ready(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	var failures []error
	for _, w := range s.workers {
		if w.health == exhausted && !w.staysReady {
			summary := fmt.Sprintf("worker %q has exhausted its budget of %d restarts within %v",
				w.name, s.config.Restarts, s.config.Window)
			failures = append(failures, &readiness.ExhaustedError{Summary: summary, Cause: w.lastFailure})
		}
	}
	return errors.Join(failures...)
}

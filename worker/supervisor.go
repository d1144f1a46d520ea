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
)

// Supervisor runs workers and restarts those that fail. Create one with [New].
type Supervisor struct {
	config  Config
	metrics *metrics

	mu      sync.Mutex // guards the fields below and the state of each worker
	workers []*worker  // in the order of Add
	named   map[string]*worker
	started bool // Run was called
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
	if err := s.refusalLocked(name, run == nil); err != nil {
		return fmt.Errorf("worker: add %q: %w", name, err)
	}
	s.metrics.add(name)
	s.named[name] = &worker{name: name, run: run}
	s.workers = append(s.workers, s.named[name])
	return nil
}

// StayReady makes [Supervisor.Ready] ignore the worker of that name. Its failures are still logged and counted. It
// returns an error if no such worker was added.
func (s *Supervisor) StayReady(name string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.named[name] == nil {
		return fmt.Errorf("worker: stay ready: there is no worker %q", name)
	}
	s.named[name].staysReady = true
	return nil
}

func (s *Supervisor) refusalLocked(name string, isNil bool) error {
	switch {
	case s.started:
		return errors.New("the supervisor is already running")
	case name == "" || !utf8.ValidString(name):
		return errors.New("the name is empty or not valid UTF-8")
	case isNil:
		return errors.New("the function is nil")
	case s.named[name] != nil:
		return errors.New("the name is already in use")
	default:
		return nil
	}
}

// Run starts all workers and restarts those that fail, until ctx ends. It keeps running when all workers are finished
// or exhausted.
//
// After ctx has ended, Run waits for the workers and returns nil. If some still run after Config.StopTimeout, it
// returns an error with their names. A Supervisor runs only once: a second call returns an error.
func (s *Supervisor) Run(ctx context.Context) error {
	workers, ok := s.start()
	if !ok {
		return errors.New("worker: run: a supervisor runs only once")
	}
	var running sync.WaitGroup
	for _, w := range workers {
		running.Go(func() { s.supervise(ctx, w) })
	}
	<-ctx.Done()
	ended := make(chan struct{})
	go func() { // runs longer than Run only if a worker does
		running.Wait()
		close(ended)
	}()
	return s.awaitEnd(ctx, ended)
}

// start returns the workers and prevents further ones from being added.
func (s *Supervisor) start() (workers []*worker, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.started {
		return nil, false
	}
	s.started = true
	return s.workers, true
}

// awaitEnd waits until all workers have ended, for at most StopTimeout.
func (s *Supervisor) awaitEnd(ctx context.Context, ended <-chan struct{}) error {
	var late <-chan time.Time
	if s.config.StopTimeout > 0 {
		timer := time.NewTimer(s.config.StopTimeout)
		defer timer.Stop()
		late = timer.C
	}
	select {
	case <-ended:
		return nil
	case <-late:
	}
	stuck := s.namesOf(func(w *worker) bool { return w.alive })
	if len(stuck) == 0 {
		return nil // the last one has just ended
	}
	s.config.Logger.WarnContext(ctx, "background workers did not stop", slog.Any("workers", stuck))
	return fmt.Errorf("worker: run: still running %v after the end of the context: %s", s.config.StopTimeout,
		strings.Join(stuck, ", "))
}

func (s *Supervisor) namesOf(chosen func(*worker) bool) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var names []string
	for _, w := range s.workers {
		if chosen(w) {
			names = append(names, w.name)
		}
	}
	return names
}

// Ready is a readiness probe. It returns an error that names each exhausted worker with its last failure, or nil if
// there is none. An exhausted worker is reported until it recovers; see Config.RetryExhausted. Ready never blocks and
// ignores ctx, which is there to match the signature of other probes.
func (s *Supervisor) Ready(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var exhausted []error
	for _, w := range s.workers {
		if w.exhausted != nil && !w.staysReady {
			exhausted = append(exhausted, fmt.Errorf("worker %q has exhausted its budget of %d restarts within %v: %w",
				w.name, s.config.Restarts, s.config.Window, w.exhausted))
		}
	}
	return errors.Join(exhausted...)
}

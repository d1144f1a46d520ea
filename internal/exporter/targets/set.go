package targets

import (
	"context"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/collector"
	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/jobs"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Set runs one watcher for each target in the configuration. Goroutines may share it.
type Set struct {
	cfg     Config
	history *history.Store
	logger  *slog.Logger
	slots   jobs.Slots

	targets         atomic.Pointer[[]status.Target] // sorted by name
	readers         atomic.Pointer[[]*jobs.Reader]  // in the same order
	metrics         atomic.Pointer[collector.Collector]
	reloadSucceeded prometheus.Gauge
	reloadedAt      prometheus.Gauge

	mu      sync.Mutex // guards running; held during a reload
	running map[string]*runningTarget
}

// runningTarget is a target with its watcher.
type runningTarget struct {
	target    target
	watcher   *lockwatch.Watcher
	primaries *status.Primaries // outlasts a change of the target, as its series do
	jobs      *jobs.Reader
	run       func()
	stop      context.CancelFunc // ends run
	done      chan struct{}      // closed when run has ended
}

// withoutRetired removes those of the target's past leaders that its watcher does not miss, as in a database that it
// saw being dropped and created again. The history cannot tell that. For a nil target, it removes none.
func (r *runningTarget) withoutRetired(leaders []lockwatch.Term) []lockwatch.Term {
	if r == nil {
		return leaders
	}

	type place struct{ datname, lock string }
	isRetired := make(map[place]bool)
	s := r.watcher.Snapshot()
	for _, state := range s.Locks {
		isRetired[place{state.Datname, state.Lock}] = !state.HadLeader()
	}

	return slices.DeleteFunc(leaders, func(term lockwatch.Term) bool {
		hasKey := func(l lockwatch.Lock) bool { return l.Name == term.Lock && l.Key == term.Key }
		return isRetired[place{term.Datname, term.Lock}] && slices.ContainsFunc(r.target.Locks, hasKey) &&
			term.Server.SystemIdentifier == s.Server.SystemIdentifier
	})
}

// Start reads the configuration and polls its targets until Close. It returns an error if the configuration is invalid.
// The watchers record their terms in the history, so close the history after the Set.
func Start(ctx context.Context, cfg Config, terms *history.Store, logger *slog.Logger) (*Set, error) {
	s := &Set{
		cfg: cfg, history: terms, logger: logger, slots: jobs.NewSlots(),
		reloadSucceeded: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "leader_exporter_config_last_reload_successful",
			Help: "1 if the last attempt to load the configuration succeeded, otherwise 0.",
		}),
		reloadedAt: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "leader_exporter_config_last_reload_success_timestamp_seconds",
			Help: "When the configuration was last loaded.",
		}),
	}

	err := s.load(ctx)
	return s, err
}

// Reload reads the configuration again. Targets that did not change keep their watchers and counters. If the
// configuration is invalid, Reload returns an error and changes nothing. The watchers of removed and changed targets
// have stopped when Reload returns.
func (s *Set) Reload(ctx context.Context) error {
	err := s.load(ctx)
	if err != nil {
		s.logger.ErrorContext(ctx, "configuration not reloaded, keeping the previous one",
			slog.Any("error", err))
		return err
	}
	s.logger.InfoContext(ctx, "configuration reloaded")
	return nil
}

func (s *Set) load(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	file, err := config.Load(s.cfg.File)
	if err != nil {
		s.reloadSucceeded.Set(0)
		return err
	}
	s.warn(ctx, file)

	next := make(map[string]*runningTarget)
	var added []*runningTarget
	for _, t := range s.cfg.targets(file) {
		r := s.running[t.Name]
		if old := r; old == nil || !reflect.DeepEqual(old.target, t) {
			r = &runningTarget{target: t, primaries: new(status.Primaries), done: make(chan struct{})}
			if old != nil {
				r.primaries = old.primaries
			}
			added = append(added, r)
		}
		next[t.Name] = r
	}

	previous := maps.Clone(s.running)
	maps.DeleteFunc(s.running, func(name string, r *runningTarget) bool { return next[name] == r })
	stop(s.running) // the removed and changed targets
	s.running = next

	pastLeadersOf := pastLeaders(file, func(name string) []lockwatch.Term {
		return previous[name].withoutRetired(s.history.LastLeaders(name))
	})
	for _, r := range added {
		s.resumeWatcher(r, pastLeadersOf(r.target))
	}

	s.reloadSucceeded.Set(1)
	s.reloadedAt.SetToCurrentTime()
	s.publish(newServices(file, sameCluster))

	for _, r := range added {
		s.logger.InfoContext(ctx, "watching",
			slog.String("target", r.target.Name), slog.Int("locks", len(r.target.Locks)))
		go r.run()
	}

	return nil
}

// warn logs what may not have the expected effect. That includes unchanged targets, because their files can change.
func (s *Set) warn(ctx context.Context, file config.Config) {
	if len(file.IgnoredVariables) > 0 {
		s.logger.WarnContext(ctx, "ignoring environment variables",
			slog.String("used", file.Origin), slog.String("ignored", strings.Join(file.IgnoredVariables, ", ")))
	}

	for _, warning := range file.Warnings {
		s.logger.WarnContext(ctx, "check the configuration", slog.String("reason", warning))
	}
	for _, warning := range s.cfg.Overrides(file) {
		s.logger.WarnContext(ctx, "ignoring a key of the file", slog.String("reason", warning))
	}

	for _, t := range file.Targets {
		if keys := t.Source.IgnoredKeys(); len(keys) > 0 {
			s.logger.WarnContext(ctx, "ignoring keys of the connection string",
				slog.String("target", t.Name), slog.String("keys", strings.Join(keys, ", ")))
		}
		for _, warning := range t.Source.Warnings() {
			s.logger.WarnContext(ctx, "check the settings of the connection",
				slog.String("target", t.Name), slog.String("reason", warning))
		}
	}
}

// resumeWatcher creates the watcher, which continues the open terms of the target. The previous watcher must have
// stopped, because only then the history has its last terms.
func (s *Set) resumeWatcher(r *runningTarget, pastLeaders []lockwatch.Term) {
	ctx, cancel := context.WithCancel(context.Background())
	r.stop = cancel

	logger := s.logger.With(slog.String("target", r.target.Name))
	hadLeader := func(datname, lock string) bool { return s.history.HadLeader(r.target.Name, datname, lock, 0) }
	r.watcher = r.target.newWatcher(lockwatch.Config{
		ConnConfig:  r.target.Source.PublicConnector(ctx, logger),
		Resume:      s.history.OpenTerms(r.target.Name),
		HadLeader:   hadLeader,
		PastLeaders: pastLeaders,
		OnSnapshot: func(snapshot lockwatch.Snapshot) {
			s.history.Record(r.target.Name, snapshot)
			r.primaries.Note(snapshot)
			if !r.target.Jobs.Off {
				r.jobs.Note(snapshot)
			}
		},
		Logger: logger,
	})

	r.jobs = r.target.newReader(ctx, jobs.Config{
		Snapshot: r.watcher.Snapshot, HadLeader: hadLeader, Slots: s.slots, Logger: logger,
	})

	r.run = func() {
		defer close(r.done)
		_ = r.watcher.Run(ctx) // always nil
		r.jobs.Wait()
	}
}

// stop stops watchers and waits for them.
func stop(watchers map[string]*runningTarget) {
	for _, r := range watchers {
		r.stop()
	}
	for _, r := range watchers {
		<-r.done
	}
}

// publish updates the results of Targets, Jobs and Collect.
func (s *Set) publish(all services) {
	targets := []status.Target{}
	var collected []collector.Target
	var readers []*jobs.Reader

	for _, name := range slices.Sorted(maps.Keys(s.running)) {
		r := s.running[name]
		t := r.target.statusTarget(all, s.history.HadLeader)
		t.Snapshot = r.watcher.Snapshot
		t.Primaries = r.primaries
		t.Directory = r.target.Source.Directory()
		targets = append(targets, t)
		collected = append(collected, collector.Target{Name: t.Name, Labels: t.Labels, Source: r.watcher})
		if !r.target.Jobs.Off {
			readers = append(readers, r.jobs)
		}
	}

	s.readers.Store(&readers)
	s.targets.Store(&targets)
	s.metrics.Store(collector.New(collected))
}

// Targets returns the current targets, sorted by name.
func (s *Set) Targets() []status.Target { return *s.targets.Load() }

// Jobs returns the readers of those current targets whose jobs are shown, sorted by name.
func (s *Set) Jobs() []*jobs.Reader { return *s.readers.Load() }

// Describe implements [prometheus.Collector]. It sends no descriptors, because a reload can change the labels.
func (s *Set) Describe(chan<- *prometheus.Desc) {}

// Collect implements [prometheus.Collector]. It sends the metrics of the current targets and of reloads.
func (s *Set) Collect(metrics chan<- prometheus.Metric) {
	s.reloadSucceeded.Collect(metrics)
	s.reloadedAt.Collect(metrics)
	s.metrics.Load().Collect(metrics)
	for _, reader := range s.Jobs() {
		reader.Collect(metrics)
	}
}

// Close stops all watchers and waits for them.
func (s *Set) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	stop(s.running)
}

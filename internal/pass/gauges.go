package pass

import (
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Due returns when a loop is due, or false if this replica does not say. It must be safe for concurrent use.
type Due func() (time.Time, bool)

// state is what the gauges say about one loop. A time or a duration that is zero has no series.
type state struct {
	span // of the latest pass

	dueFunc      Due // nil if the loop is self-paced
	due          time.Time
	firstDueFunc Due // nil unless the loop is a scheduled job
	interval     time.Duration
	isRunning    bool
	lastSuccess  time.Time
	failures     int
}

// isWorse reports whether s becomes overdue or stalled before other. A self-paced loop never displaces another kind,
// because the alerts would read its gauges together with the other's counters.
func (s state) isWorse(other state) bool {
	switch {
	case s.dueFunc == nil && other.dueFunc == nil:
		return s.stallsBefore(other.span)
	case s.due.IsZero() || other.due.IsZero():
		return !s.due.IsZero()
	default:
		return s.deadline().Before(other.deadline())
	}
}

func (s state) deadline() time.Time {
	if s.isRunning {
		return s.stallsAt()
	}
	return s.due
}

// gauges asks the loops of a Registerer at each scrape, so that it also shows one that does not run.
type gauges struct {
	due, firstDue, interval, timeout, running, started, lastSuccess, failures *prometheus.Desc

	mu     sync.Mutex // guards the maps, and the state of each loop
	latest map[string]*Metrics
	active map[string][]*Metrics // whose Run is active
}

func newGauges() *gauges {
	desc := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc("plexsphere_background_loop_"+name, help, []string{"loop"}, nil)
	}
	return &gauges{
		due: desc("due_timestamp_seconds", "When the next pass is due. It stays in the past until a pass succeeds. "+
			"Absent for a loop that runs all the time, and for a scheduled job on a standby."),
		firstDue: desc("first_due_timestamp_seconds", "When a new scheduled job is first due, counted from the start of "+
			"this replica. Only on a standby, and only until it has seen the job's row."),
		interval: desc("interval_seconds", "The period of a loop that repeats, as passed to Every."),
		timeout: desc("timeout_seconds", "Time limit of a pass. For WhileLeader, the time from the start of a call of Do "+
			"to its context's deadline, until the term ends. Absent if there is none."),
		running: desc("running", "1 while this replica runs a pass, or a loop that runs all the time, else 0."),
		started: desc("pass_start_timestamp_seconds", "When the latest pass on this replica began. Absent before that. "+
			"For WhileLeader, when a running call of Do began, or when the term ended if the function still runs. "+
			"Absent otherwise."),
		lastSuccess: desc("last_success_timestamp_seconds",
			"Time of the last successful pass that this replica ran, or read for a scheduled job. Absent until there is one."),
		failures: desc("consecutive_failures",
			"Passes that have failed since the work became due: of a loop on this replica, of a scheduled job on any. "+
				"0 on a standby, and while a job is paused."),
		latest: map[string]*Metrics{}, active: map[string][]*Metrics{},
	}
}

func (g *gauges) Describe(descs chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{
		g.due, g.firstDue, g.interval, g.timeout, g.running, g.started, g.lastSuccess, g.failures,
	} {
		descs <- desc
	}
}

func (g *gauges) Collect(metrics chan<- prometheus.Metric) {
	for loop, states := range g.snapshot() {
		send := func(desc *prometheus.Desc, exists bool, value float64) {
			if exists {
				metrics <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, loop)
			}
		}
		s, running := worst(states), 0.0
		if s.isRunning {
			running = 1
		}
		send(g.running, true, running)
		send(g.failures, s.dueFunc != nil, float64(s.failures))
		send(g.due, !s.due.IsZero(), seconds(s.due))
		first := firstDue(states)
		send(g.firstDue, !first.IsZero(), seconds(first))
		send(g.interval, s.interval > 0, s.interval.Seconds())
		send(g.timeout, s.timeout > 0, s.timeout.Seconds())
		send(g.started, !s.started.IsZero(), seconds(s.started))
		send(g.lastSuccess, !s.lastSuccess.IsZero(), seconds(s.lastSuccess))
	}
}

// snapshot returns the loops of each name that run, or else the latest. A loop that was replaced would stay overdue.
func (g *gauges) snapshot() map[string][]state {
	g.mu.Lock()
	defer g.mu.Unlock()
	all := make(map[string][]state, len(g.latest))
	for loop, latest := range g.latest {
		for _, m := range g.active[loop] {
			all[loop] = append(all[loop], m.current())
		}
		if all[loop] == nil {
			all[loop] = []state{latest.current()}
		}
	}
	return all
}

// current returns the state of the loop. The caller holds gauges.mu.
func (m *Metrics) current() state {
	s := m.state
	if m.call != nil {
		s.span = m.call.pass()
	}
	return s
}

// worst returns the loop that is closest to an alert, with the most failures that any of them has.
func worst(states []state) state {
	found, failures := states[0], 0
	for _, s := range states {
		if s.dueFunc != nil {
			if due, isKnown := s.dueFunc(); isKnown {
				s.due = due
				failures = max(failures, s.failures)
			}
		}
		if s.isWorse(found) {
			found = s
		}
	}
	found.failures = failures
	return found
}

// firstDue returns the earliest time at which one of the jobs is first due, or zero if none is new.
func firstDue(states []state) (first time.Time) {
	for _, s := range states {
		if s.firstDueFunc == nil {
			continue
		}
		if due, isNew := s.firstDueFunc(); isNew && (first.IsZero() || due.Before(first)) {
			first = due
		}
	}
	return first
}

// add reports whether the name was taken.
func (g *gauges) add(m *Metrics) (isTaken bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	isTaken = g.latest[m.loop] != nil
	g.latest[m.loop] = m
	return isTaken
}

// Activate counts the loop among those of its name until end is called.
func (m *Metrics) Activate() (end func()) {
	active := m.gauges.active
	m.set(func() { active[m.loop] = append(active[m.loop], m) })
	return func() {
		m.set(func() { active[m.loop] = slices.DeleteFunc(active[m.loop], func(o *Metrics) bool { return o == m }) })
	}
}

func (m *Metrics) set(change func()) {
	m.gauges.mu.Lock()
	defer m.gauges.mu.Unlock()
	change()
}

func seconds(at time.Time) float64 { return float64(at.UnixMicro()) / 1e6 }

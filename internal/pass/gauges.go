package pass

import (
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// gauges asks the loops of a Registerer at each scrape, so that it also shows one that does not run.
type gauges struct {
	due, firstDue, interval, timeout, running, started, lastSuccess, failures *prometheus.Desc

	mu     sync.Mutex            // guards the maps, and the state of each loop
	newest map[string]*Metrics   // by name, the loop that was registered last
	active map[string][]*Metrics // by name, the loops whose Run is active
}

func newGauges() *gauges {
	desc := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc("plexsphere_background_loop_"+name, help, []string{"loop"}, nil)
	}

	return &gauges{
		due: desc("due_timestamp_seconds", "When the next pass is due. It stays in the past until a pass succeeds. "+
			"Absent for a loop that runs all the time, and for a scheduled job on a standby."),
		firstDue: desc("first_due_timestamp_seconds", "When a new scheduled job would first be due if this replica had "+
			"led since its start. Only on a standby, and only until it has seen the job's row."),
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

		newest: map[string]*Metrics{},
		active: map[string][]*Metrics{},
	}
}

// add makes m the newest loop of its name. It reports whether the name was taken.
func (g *gauges) add(m *Metrics) (wasTaken bool) {
	g.mu.Lock()
	defer g.mu.Unlock()

	_, wasTaken = g.newest[m.loop]
	g.newest[m.loop] = m
	return wasTaken
}

func (g *gauges) activate(m *Metrics) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.active[m.loop] = append(g.active[m.loop], m)
}

func (g *gauges) deactivate(m *Metrics) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.active[m.loop] = slices.DeleteFunc(g.active[m.loop], func(other *Metrics) bool { return other == m })
}

func (g *gauges) Describe(descs chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{
		g.due, g.firstDue, g.interval, g.timeout, g.running, g.started, g.lastSuccess, g.failures,
	} {
		descs <- desc
	}
}

func (g *gauges) Collect(metrics chan<- prometheus.Metric) {
	for name, loops := range g.snapshot() {
		g.collectLoop(metrics, name, merge(loops))
	}
}

// snapshot returns, for each name, the state of the loops that run. If none does, it returns that of the newest. It
// leaves out the others, because a loop that was replaced would stay overdue.
func (g *gauges) snapshot() map[string][]state {
	g.mu.Lock()
	defer g.mu.Unlock()

	states := make(map[string][]state, len(g.newest))
	for name, newest := range g.newest {
		loops := g.active[name]
		if len(loops) == 0 {
			loops = []*Metrics{newest}
		}

		for _, loop := range loops {
			states[name] = append(states[name], loop.stateLocked())
		}
	}
	return states
}

// collectLoop sends the series of one name.
func (g *gauges) collectLoop(metrics chan<- prometheus.Metric, name string, s state) {
	send := func(desc *prometheus.Desc, value float64) {
		metrics <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, name)
	}
	sendTime := func(desc *prometheus.Desc, at time.Time) {
		if !at.IsZero() {
			send(desc, float64(at.UnixMicro())/1e6)
		}
	}
	sendDuration := func(desc *prometheus.Desc, d time.Duration) {
		if d > 0 {
			send(desc, d.Seconds())
		}
	}

	if s.isRunning {
		send(g.running, 1)
	} else {
		send(g.running, 0)
	}
	if s.pacing == timed {
		send(g.failures, float64(s.failures))
	}

	sendTime(g.due, s.due)
	sendTime(g.firstDue, s.firstDue)
	sendDuration(g.interval, s.interval)
	sendDuration(g.timeout, s.latest.timeout)
	sendTime(g.started, s.latest.started)
	sendTime(g.lastSuccess, s.lastSuccess)
}

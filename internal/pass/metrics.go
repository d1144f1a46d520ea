package pass

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/internal/metric"
)

// The values of the label result.
const (
	resultOK    = "ok"
	resultError = "error"
	resultPanic = "panic"
	resultLost  = "lost" // The term ended during the pass, or the loop was stopped and the pass failed.
)

// Metrics are the series of one loop, in metrics that all loops of a Registerer share. They are safe for concurrent
// use.
type Metrics struct {
	loop     string
	ticks    *prometheus.CounterVec
	duration *prometheus.HistogramVec
	missed   *prometheus.CounterVec
	gauges   *gauges

	// gauges.mu guards these fields.
	state state
	call  *call // only while the function of a self-paced loop runs
}

// Register registers the metrics, or returns those that reg already has. It creates the series of the loop. A nil reg
// registers nothing. It logs a warning if reg already has a loop of that name.
func Register(reg prometheus.Registerer, loop string, logger *slog.Logger) (*Metrics, error) {
	m := newMetrics(loop)
	err := errors.Join(
		metric.Share(reg, &m.ticks),
		metric.Share(reg, &m.duration),
		metric.Share(reg, &m.missed),
		metric.Share(reg, &m.gauges),
	)
	if err != nil {
		return nil, err
	}

	wasTaken := m.gauges.add(m)
	if wasTaken {
		logger.WarnContext(context.Background(), "background loops share a name", slog.String("loop", loop),
			slog.String("hint", "they share their metrics, so an alert cannot say which of them has failed"))
	}
	return m, nil
}

func newMetrics(loop string) *Metrics {
	return &Metrics{
		loop: loop,
		ticks: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "plexsphere_background_loop_ticks_total",
			Help: "Passes that this replica ran as the leader, by result: ok, error, panic, or lost if leadership ended first.",
		}, []string{"loop", "result"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "plexsphere_background_loop_tick_duration_seconds",
			Help:    "Duration of the passes that this replica ran as the leader.",
			Buckets: []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30, 60, 300},
		}, []string{"loop"}),
		missed: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "plexsphere_background_loop_missed_total",
			Help: "Due times of a scheduled job that had no run of their own, because a late run made up for them.",
		}, []string{"loop"}),
		gauges: newGauges(),
	}
}

// AddPasses creates the series of a loop that has passes. A duration that is not positive has no series.
func (m *Metrics) AddPasses(interval, timeout time.Duration, due Due) {
	for _, result := range []string{resultOK, resultError, resultPanic, resultLost} {
		m.ticks.WithLabelValues(m.loop, result)
	}
	m.duration.WithLabelValues(m.loop)

	m.set(func() {
		m.state.pacing = timed
		m.state.interval = interval
		m.state.latest.timeout = timeout
		m.state.askDue = due
	})
}

// AddFirstDue creates the series of a scheduled job that no leader may have had yet. Call it after AddPasses.
func (m *Metrics) AddFirstDue(due Due) {
	m.set(func() { m.state.askFirstDue = due })
}

// Activate counts the loop among those of its name until deactivate is called.
func (m *Metrics) Activate() (deactivate func()) {
	m.gauges.activate(m)
	return func() { m.gauges.deactivate(m) }
}

// beginPass shows a running pass until endPass is called.
func (m *Metrics) beginPass() {
	m.set(func() {
		m.state.isRunning = true
		m.state.latest.started = time.Now()
	})
}

func (m *Metrics) endPass() {
	m.set(func() { m.state.isRunning = false })
}

// beginCall shows that the function of a self-paced loop runs, until endCall is called.
func (m *Metrics) beginCall(c *call) {
	m.set(func() {
		m.call = c
		m.state.isRunning = true
	})
}

func (m *Metrics) endCall() {
	m.set(func() {
		m.call = nil
		m.state.isRunning = false
	})
}

// Succeeded sets the time of the last success, which ends the failures in a row.
func (m *Metrics) Succeeded(at time.Time) {
	m.set(func() {
		m.state.lastSuccess = at
		m.state.failures = 0
	})
}

func (m *Metrics) addFailure() {
	m.set(func() { m.state.failures++ })
}

// SetFailures sets the number of failures in a row.
func (m *Metrics) SetFailures(n int) {
	m.set(func() { m.state.failures = n })
}

// NotDue records that this replica has no work left, so its earlier failures no longer count.
func (m *Metrics) NotDue() { m.SetFailures(0) }

// Missed counts due times without a run of their own.
func (m *Metrics) Missed(n int64) { m.missed.WithLabelValues(m.loop).Add(float64(n)) }

// set changes the state of the loop while it holds gauges.mu.
func (m *Metrics) set(change func()) {
	m.gauges.mu.Lock()
	defer m.gauges.mu.Unlock()
	change()
}

// stateLocked returns a copy of the loop's state. The caller holds gauges.mu.
func (m *Metrics) stateLocked() state {
	s := m.state
	if m.call != nil {
		s.latest = m.call.firstToStall()
	}
	return s
}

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
	resultLost  = "lost" // the term ended during the pass, or the loop was stopped and the pass failed
)

// Metrics are the series of one loop, in metrics that all loops of a Registerer share.
type Metrics struct {
	loop     string
	ticks    *prometheus.CounterVec
	duration *prometheus.HistogramVec
	missed   *prometheus.CounterVec
	gauges   *gauges
	state    state // guarded by gauges.mu
	call     *call // guarded by gauges.mu; nil unless the function of a self-paced loop runs
}

// Register registers the metrics, or returns those that reg already has. It creates the series of the loop. A nil reg
// registers nothing. It logs a warning if reg already has a loop of that name.
func Register(reg prometheus.Registerer, loop string, logger *slog.Logger) (*Metrics, error) {
	m := &Metrics{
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
	err := errors.Join(metric.Share(reg, &m.ticks), metric.Share(reg, &m.duration), metric.Share(reg, &m.missed),
		metric.Share(reg, &m.gauges))
	if err != nil {
		return nil, err
	}
	if m.gauges.add(m) {
		logger.WarnContext(context.Background(), "background loops share a name", slog.String("loop", loop),
			slog.String("hint", "they share their metrics, so an alert cannot say which of them has failed"))
	}
	return m, nil
}

// AddPasses creates the series of a loop that has passes. A duration that is not positive has no series.
func (m *Metrics) AddPasses(interval, timeout time.Duration, due Due) {
	for _, result := range []string{resultOK, resultError, resultPanic, resultLost} {
		m.ticks.WithLabelValues(m.loop, result)
	}
	m.duration.WithLabelValues(m.loop)
	m.set(func() { m.state.interval, m.state.timeout, m.state.dueFunc = interval, timeout, due })
}

// AddFirstDue creates the series of a scheduled job that no leader may have had yet.
func (m *Metrics) AddFirstDue(due Due) { m.set(func() { m.state.firstDueFunc = due }) }

// Begin shows a running pass until end is called.
func (m *Metrics) Begin() (end func()) {
	m.set(func() {
		m.state.isRunning = true
		m.state.started = time.Now()
	})
	return func() { m.set(func() { m.state.isRunning = false }) }
}

// Succeeded sets the time of the last success.
func (m *Metrics) Succeeded(at time.Time) {
	m.set(func() { m.state.lastSuccess, m.state.failures = at, 0 })
}

// NotDue records that this replica has no work left, so its earlier failures no longer count.
func (m *Metrics) NotDue() { m.SetFailures(0) }

// SetFailures sets the number of failures in a row.
func (m *Metrics) SetFailures(n int) { m.set(func() { m.state.failures = n }) }

// Missed counts due times without a run of their own.
func (m *Metrics) Missed(n int64) { m.missed.WithLabelValues(m.loop).Add(float64(n)) }

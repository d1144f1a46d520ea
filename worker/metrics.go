package worker

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/internal/metric"
)

// metrics are the metrics of all workers. Each has the label worker.
type metrics struct {
	up, exhausted    *prometheus.GaugeVec
	restarts, panics *prometheus.CounterVec
}

// register registers the metrics, or returns those that reg already has. A nil reg registers nothing.
func register(reg prometheus.Registerer) (*metrics, error) {
	m := &metrics{
		up: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "plexsphere_worker_up",
			Help: "1 while the worker runs, 0 while it waits for a restart and when it is finished or exhausted.",
		}, []string{"worker"}),
		exhausted: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "plexsphere_worker_exhausted",
			Help: "1 if the worker has used up its restart budget and has not recovered, else 0.",
		}, []string{"worker"}),
		restarts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "plexsphere_worker_restarts_total",
			Help: "Restarts of the worker after a failure.",
		}, []string{"worker"}),
		panics: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "plexsphere_worker_panics_total",
			Help: "Failures of the worker by a panic or a call of runtime.Goexit.",
		}, []string{"worker"}),
	}

	return m, errors.Join(
		metric.Share(reg, &m.up),
		metric.Share(reg, &m.exhausted),
		metric.Share(reg, &m.restarts),
		metric.Share(reg, &m.panics),
	)
}

// add creates the series of a worker.
func (m *metrics) add(name string) {
	m.up.WithLabelValues(name).Set(0)
	m.exhausted.WithLabelValues(name).Set(0)
	m.restarts.WithLabelValues(name)
	m.panics.WithLabelValues(name)
}

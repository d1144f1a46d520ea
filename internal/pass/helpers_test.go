package pass_test

import (
	"log/slog"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/internal/pass"
	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
)

// rig has the registry and the log of loops that are all named "sweep".
type rig struct {
	t        *testing.T
	registry *prometheus.Registry
	logs     logtest.Lines
}

func newRig(t *testing.T) *rig { return &rig{t: t, registry: prometheus.NewRegistry()} }

// runner registers one more loop, which is active until the test ends.
func (r *rig) runner() pass.Runner {
	r.t.Helper()
	logger := slog.New(&r.logs)
	metrics, err := pass.Register(r.registry, "sweep", logger)
	if err != nil {
		r.t.Fatal(err)
	}

	r.t.Cleanup(metrics.Activate())
	return pass.Runner{Metrics: metrics, Logger: logger}
}

// requireTime fails the test unless the gauge of that name shows the time.
func (r *rig) requireTime(name string, want time.Time) {
	r.t.Helper()
	families, err := r.registry.Gather()
	if err != nil {
		r.t.Fatal(err)
	}

	var got float64
	for _, family := range families {
		if family.GetName() == "plexsphere_background_loop_"+name {
			got = family.GetMetric()[0].GetGauge().GetValue()
		}
	}
	if got != float64(want.Unix()) {
		r.t.Errorf("%s is %.0f, want %d", name, got, want.Unix())
	}
}

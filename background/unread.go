package background

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/internal/metric"
)

// readings is a collector without series. It notices when somebody gathers its registry.
type readings struct{ wasRead atomic.Bool }

func (*readings) Describe(descs chan<- *prometheus.Desc) {
	descs <- prometheus.NewDesc("plexsphere_background_readings", "Has no series.", nil, nil)
}

func (r *readings) Collect(chan<- prometheus.Metric) { r.wasRead.Store(true) }

// warnIfUnread logs once if nobody reads the default registry. A service that serves a registry of its own, and has not
// passed it, would otherwise lose the alerts about its work in silence.
func (r *Runner) warnIfUnread(ctx context.Context) (stop func()) {
	const patience = 15 * time.Minute

	if !r.usesDefaultRegistry {
		return func() {}
	}

	seen := &readings{}
	if err := metric.Share(r.config.Registerer, &seen); err != nil {
		return func() {} // Without the collector, nobody can tell whether the registry is read.
	}

	timer := time.AfterFunc(patience, func() {
		if !seen.wasRead.Load() {
			r.config.Logger.WarnContext(ctx, "background metrics are not read, so alerts can miss work that fails",
				slog.Duration("after", patience),
				slog.String("hint", "let Prometheus scrape promhttp.Handler(), or pass your registry as Config.Registerer"))
		}
	})
	return func() { timer.Stop() }
}

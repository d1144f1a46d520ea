package background_test

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// The manual asks for a new registry at a reload, because the old one keeps work that the new Runner lacks.
func TestRemovedWorkIsOverdueOnlyInTheOldRegistry(t *testing.T) {
	for _, isReused := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			old := leading(t)
			old.Every("removed", time.Minute, nothing)
			old.run(t)
			pass(time.Minute)
			_ = old.stop()

			registry := prometheus.NewRegistry()
			if isReused {
				registry = old.registry
			}
			elector := &leadertest.Elector{}
			elector.Lead()
			next, err := background.New(background.Config{Leader: elector, Registerer: registry, Logger: slog.New(old.logs)})
			if err != nil {
				t.Fatal(err)
			}
			next.Every("kept", time.Minute, nothing)
			(&replica{Runner: next}).run(t)
			pass(time.Hour)

			due := value(t, registry, "background_loop_due_timestamp_seconds", "removed")
			if isOverdue := due != -1 && due < float64(time.Now().Unix()); isOverdue != isReused {
				t.Errorf("the registry is reused: %v, but the removed loop is due at %.0f", isReused, due)
			}
		})
	}
}

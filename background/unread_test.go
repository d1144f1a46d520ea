package background_test

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

func TestUnreadDefaultRegistryIsLoggedOnce(t *testing.T) {
	original := prometheus.DefaultRegisterer
	defer func() { prometheus.DefaultRegisterer = original }()
	for name, test := range map[string]struct {
		own      prometheus.Registerer
		isRead   bool
		warnings int
	}{"unread": {warnings: 1}, "read": {isRead: true}, "own": {own: prometheus.NewRegistry()}} {
		synctest.Test(t, func(t *testing.T) {
			registry, r := prometheus.NewPedanticRegistry(), &replica{logs: &logtest.Lines{}}
			prometheus.DefaultRegisterer = registry
			var err error
			if r.Runner, err = background.New(background.Config{
				Leader: &leadertest.Elector{}, Logger: slog.New(r.logs), Registerer: test.own,
			}); err != nil {
				t.Fatal(err)
			}
			r.run(t)
			synctest.Sleep(15*time.Minute - time.Second)
			if test.isRead {
				value(t, registry, "worker_up")
			}
			early := r.logs.With("")
			synctest.Sleep(24 * time.Hour)
			if len(early) > 0 || len(r.logs.With("Config.Registerer")) != test.warnings {
				t.Errorf("%s: %q", name, r.logs.With(""))
			}
		})
	}
}

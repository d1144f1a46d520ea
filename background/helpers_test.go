package background_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

var errBroken = errors.New("broken")

// replica is a Runner with its logs and metrics.
type replica struct {
	*background.Runner
	logs     *logtest.Lines
	registry *prometheus.Registry
	stop     func() error // returns the result of Run
}

func newReplica(tb testing.TB, cfg background.Config) *replica {
	tb.Helper()
	return newReplicaIn(tb, prometheus.NewRegistry(), cfg)
}

// newReplicaIn is newReplica for a registry that other Runners may use too.
func newReplicaIn(tb testing.TB, registry *prometheus.Registry, cfg background.Config) *replica {
	tb.Helper()
	r := &replica{logs: &logtest.Lines{}, registry: registry}
	cfg.Logger, cfg.Registerer = slog.New(r.logs), r.registry
	var err error
	if r.Runner, err = background.New(cfg); err != nil {
		tb.Fatal(err)
	}
	return r
}

// leading returns a replica that leads without PostgreSQL.
func leading(t *testing.T) *replica {
	t.Helper()
	elector := &leadertest.Elector{}
	elector.Lead()
	return newReplica(t, background.Config{Leader: elector})
}

// run calls Run in a goroutine, and stops it at the end of the test.
func (r *replica) run(tb testing.TB) *replica {
	tb.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	var err error
	go func() { defer close(done); err = r.Run(ctx) }()
	r.stop = func() error { cancel(); <-done; return err }
	tb.Cleanup(func() { _ = r.stop() })
	return r
}

// value returns the gauge or counter that has all these values of labels, or -1.
func value(t *testing.T, gatherer prometheus.Gatherer, name string, labels ...string) float64 {
	t.Helper()
	families, err := gatherer.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			matches := family.GetName() == "plexsphere_"+name
			for _, label := range labels {
				matches = matches && strings.Contains(m.String(), `"`+label+`"`)
			}
			if matches {
				return m.GetGauge().GetValue() + m.GetCounter().GetValue()
			}
		}
	}
	return -1
}

func nothing(context.Context) error { return nil }

// sleep returns the error of ctx if that ends first.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

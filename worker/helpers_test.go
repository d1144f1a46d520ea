package worker_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/worker"
)

var errBroken = errors.New("broken")

// supervised is a Supervisor with its logs, metrics and result.
type supervised struct {
	*worker.Supervisor
	logs     *logtest.Lines
	registry *prometheus.Registry
	stop     context.CancelFunc
	returned chan error
}

func newSupervised(t *testing.T, cfg worker.Config) *supervised {
	t.Helper()
	s := &supervised{logs: &logtest.Lines{}, registry: prometheus.NewRegistry(), returned: make(chan error, 1)}
	cfg.Logger, cfg.Registerer = slog.New(s.logs), s.registry
	var err error
	if s.Supervisor, err = worker.New(cfg); err != nil {
		t.Fatal(err)
	}
	return s
}

// add registers a worker.
func (s *supervised) add(t *testing.T, name string, run func(ctx context.Context) error) {
	t.Helper()
	if err := s.Add(name, run); err != nil {
		t.Fatal(err)
	}
}

// run calls Run in a goroutine and stops it at the end of the test.
func (s *supervised) run(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	s.stop = cancel
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.returned <- s.Run(ctx)
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})
}

// requireMetrics compares the metrics of a worker. The exhausted gauge must agree with Ready.
func (s *supervised) requireMetrics(t *testing.T, name string, up, restarts, panics int) {
	t.Helper()
	want, exhausted := "", 0
	if err := s.Ready(t.Context()); err != nil &&
		strings.Contains(err.Error(), fmt.Sprintf("worker %q has exhausted", name)) {
		exhausted = 1
	}
	for _, m := range []struct {
		name, help, kind string
		value            int
	}{
		{"exhausted", "1 if the worker has used up its restart budget and has not recovered, else 0.", "gauge", exhausted},
		{"panics_total", "Failures of the worker by a panic or a call of runtime.Goexit.", "counter", panics},
		{"restarts_total", "Restarts of the worker after a failure.", "counter", restarts},
		{"up", "1 while the worker runs, 0 while it waits for a restart and when it is finished or exhausted.", "gauge", up},
	} {
		want += fmt.Sprintf("# HELP %[1]s %[2]s\n# TYPE %[1]s %[3]s\n%[1]s{worker=%[4]q} %[5]d\n",
			"plexsphere_worker_"+m.name, m.help, m.kind, name, m.value)
	}
	filtered := filter{s.registry, name}
	if err := testutil.GatherAndCompare(filtered, strings.NewReader(want)); err != nil {
		t.Error(err)
	}
}

// untilStop is a worker that runs until its context ends.
func untilStop(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

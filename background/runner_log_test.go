package background_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// withReadiness is a log handler that adds to each line whether the replica is ready.
type withReadiness struct {
	*logtest.Lines
	t      *testing.T
	runner *background.Runner
}

// Handle calls Ready in another goroutine, so that a deadlock fails only this test.
func (h *withReadiness) Handle(ctx context.Context, record slog.Record) error {
	answer := make(chan error, 1)
	go func() { answer <- h.runner.Ready(ctx) }()

	select {
	case err := <-answer:
		record.AddAttrs(slog.Bool("ready", err == nil))
	case <-time.After(30 * time.Second):
		h.t.Errorf("Ready blocks while %q is logged", record.Message)
	}
	return h.Lines.Handle(ctx, record)
}

func TestLogHandlerCanCallReady(t *testing.T) {
	job := func(context.Context, time.Time) error { return nil }

	for line, cause := range map[string]func(context.Context, *background.Runner){
		"work has mistakes": func(ctx context.Context, bg *background.Runner) {
			bg.Cron("report", "61 * * * *", job)
			_ = bg.Run(ctx)
		},
		"loops share a name": func(_ context.Context, bg *background.Runner) {
			bg.Every("expire", time.Minute, nothing)
			bg.Every("expire", time.Minute, nothing)
		},
		"job has an ambiguous spec": func(_ context.Context, bg *background.Runner) {
			bg.Cron("report", "0 0 */2 * 1", job)
		},
		"work was defined too late": func(ctx context.Context, bg *background.Runner) {
			_ = bg.Run(ctx)
			bg.Every("late", time.Minute, nothing)
		},
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			handler := &withReadiness{Lines: &logtest.Lines{}, t: t}
			bg, err := background.New(background.Config{
				Leader: &leadertest.Elector{}, Logger: slog.New(handler), Registerer: prometheus.NewRegistry(),
			})
			if err != nil {
				t.Fatal(err)
			}
			handler.runner = bg

			ended, cancel := context.WithCancel(t.Context())
			cancel()
			cause(ended, bg)

			if got := handler.With(line); len(got) != 1 || !strings.HasSuffix(got[0], " ready=false") {
				t.Errorf("log: %q", handler.With(""))
			}
		})
	}
}

func TestMistakesAreLoggedOnceWithTheirElection(t *testing.T) {
	r := newReplica(t, background.Config{Pool: leadertest.NewServer(t).Client("a").Pool(t), Election: "billing"})
	r.Every("expire", time.Minute, nil)

	for range 2 {
		if r.Run(t.Context()) == nil {
			t.Error("Run returns no error")
		}
	}

	if got := r.logs.With("has mistakes"); len(got) != 1 || !strings.HasSuffix(got[0], " election=billing") {
		t.Errorf("log: %q", r.logs.With(""))
	}
}

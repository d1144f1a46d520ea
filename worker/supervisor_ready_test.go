package worker_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/worker"
)

// W11: Ready ignores an exhausted worker after StayReady, which refuses an unknown name.
func TestReadyIgnoresAChosenWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logs logtest.Lines
		s, err := worker.New(worker.Config{Logger: slog.New(&logs)})
		if err != nil {
			t.Fatal(err)
		}
		err = errors.Join(s.Add("a", func(context.Context) error { return errors.New("broken") }), s.StayReady("a"))
		if err != nil || s.StayReady("b") == nil {
			t.Fatalf("want an error only for the unknown name: %v", err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if err := errors.Join(s.Run(ctx), s.Ready(ctx)); err != nil || len(logs.With("exhausted")) != 1 {
			t.Errorf("%v; log: %q", err, logs.With(""))
		}
	})
}

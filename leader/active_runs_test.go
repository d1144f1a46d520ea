package leader_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/logtest"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
)

// R12: An elector logs no warning beside one that is still stopping, or whose Run a panic has ended.
func TestElectorThatReplacesAnotherLogsNoWarning(t *testing.T) {
	for name, end := range map[string]func(stop func()){
		"slow stop": func(stop func()) { stop(); time.Sleep(interval / 2) },
		"panic":     func(func()) { panic("boom") },
	} {
		inBubble(t, func(t *testing.T, server *leadertest.Server) {
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			logger := hookLogger{Lines: &logtest.Lines{}, on: "background leader lock acquired", do: func() { end(stop) }}
			pool := server.Client("a").Pool(t)
			old := newReplica(t, pool, interval, func(c *leader.Config) { c.Logger = slog.New(logger) })
			go func() {
				defer func() { _ = recover() }()
				_ = old.Run(ctx)
			}()
			synctest.Wait()

			next := newReplica(t, pool, interval, func(c *leader.Config) { c.Registerer = old.registry }).run(t)
			time.Sleep(3*interval + time.Second)
			if !next.IsLeader() || len(next.logs.With("WARN")) > 0 {
				t.Errorf("%s: %q", name, next.logs.With(""))
			}
		})
	}
}

package background_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/background"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

// The manual asks for a new registry at a reload, because the old one keeps work that the new Runner lacks.
func TestRemovedWorkIsOverdueOnlyInTheOldRegistry(t *testing.T) {
	for _, isReused := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			old := leading(t)
			old.Every("removed", time.Minute, nothing)
			old.run(t)
			synctest.Sleep(time.Minute)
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
			synctest.Sleep(time.Hour)

			due := value(t, registry, "background_loop_due_timestamp_seconds", "removed")
			if isOverdue := due != -1 && due < float64(time.Now().Unix()); isOverdue != isReused {
				t.Errorf("the registry is reused: %v, but the removed loop is due at %.0f", isReused, due)
			}
		})
	}
}

const runsTwice = "WARN background leader runs twice in this process key="

// R12: Only a second Runner with the same key and the same metrics logs the warning.
func TestSecondRunnerOfAnElectionIsLogged(t *testing.T) {
	for _, c := range []struct {
		name           string
		first, second  string // their elections
		key            lockkey.Key
		sharesRegistry bool
		want           int
	}{
		{name: "default election", sharesRegistry: true, want: 1},
		{name: "one named election", first: "mail", second: "mail", sharesRegistry: true, want: 1},
		{name: "two named elections", first: "mail", second: "billing", sharesRegistry: true},
		{name: "two keys", key: lockkey.Bigint(7), sharesRegistry: true},
		{name: "two registries"},
	} {
		synctest.Test(t, func(t *testing.T) {
			pool := leadertest.NewServer(t).Client("a").Pool(t)
			first := newReplica(t, background.Config{Pool: pool, Election: c.first}).run(t)
			synctest.Wait()

			registry := prometheus.NewRegistry()
			if c.sharesRegistry {
				registry = first.registry
			}
			second := newReplicaIn(t, registry, background.Config{Pool: pool, Election: c.second, Key: c.key}).run(t)
			synctest.Sleep(time.Minute)

			if len(second.logs.With(runsTwice)) != c.want || len(first.logs.With("WARN")) > 0 {
				t.Errorf("%s: the first logs %q, and the second %q", c.name, first.logs.With(""), second.logs.With(""))
			}
		})
	}
}

// R12: A Runner that replaces another logs no warning, even while the old one finishes its work.
func TestRunnerThatReplacesAnotherLogsNoWarning(t *testing.T) {
	for name, wait := range map[string]time.Duration{"during the drain": 0, "after the stop": time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			cfg := background.Config{Pool: leadertest.NewServer(t).Client("a").Pool(t)}
			old := newReplica(t, cfg)
			old.Every("export", time.Minute, func(ctx context.Context) error { return sleep(ctx, 7*time.Second) })

			ctx, cancel := context.WithCancel(t.Context())
			go func() { _ = old.Run(ctx) }()
			synctest.Wait()
			cancel()
			synctest.Sleep(wait)

			next := newReplicaIn(t, old.registry, cfg).run(t)
			synctest.Sleep(time.Minute)
			if !next.IsLeader() || len(next.logs.With("WARN")) > 0 {
				t.Errorf("%s: %q", name, next.logs.With(""))
			}
		})
	}
}

package health_test

import (
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/health"
)

func TestOnlyALockWithoutAnIntervalIsOfferedNone(t *testing.T) {
	const watch = "as between nightly runs, call its owner. Otherwise, watch it, because earlier log lines prove nothing"

	inWorld(t, "a", func(w *world, s ...*server) {
		w.run(5, "billing:silent")
		w.want("a", health.Bad, "Restart billing", "!none", "pg_terminate_backend")

		s[0].ownCode = true
		w.run(5, "billing:silent")
		w.want("a", health.Bad, watch, "LEADER_EXPORTER_CHECK_INTERVAL=none")
		w.ConfigFile = "/etc/exporter.yml"
		w.want("a", health.Bad, watch, "check_interval: none")

		w.run(5, "psql:silent")
		w.want("a", health.Bad, "end it", "!none", "!estart")
		w.run(5, free)
		w.want("a", health.Bad, "!psql went")

		s[0].target.Locks[0].CheckInterval = 5 * time.Second
		w.run(5, "billing:silent")
		w.want("a", health.Bad, watch, "If it is your replica and leaves due work undone, restart billing", "!none")
	})
}

func TestStepNamesTheReplicaThatFroze(t *testing.T) {
	const froze = "api-1 went silent, and then lost the lock"

	inWorld(t, "a", func(w *world, _ ...*server) {
		w.run(60, "api-1")
		w.run(10, "api-1:silent")
		w.run(600, free)
		w.want("a", health.Bad, froze, "restart it")
		w.run(60, down)
		w.run(5, free)
		w.want("a", health.Bad, froze)

		w.run(60, "api-1")
		w.run(10, "api-1:silent")
		w.run(10, "api-1")
		w.run(60, free)
		w.want("a", health.Bad, "!silent", "Check that the replicas run")
	})
}

func TestDatabaseIsNotDoubtedForAHolderThatIsWatched(t *testing.T) {
	for other, want := range map[string]string{"billing": "!right database", "elsewhere": "right database"} {
		inWorld(t, "a b", func(w *world, s ...*server) {
			s[0].state.HeldElsewhere = []string{other}
			s[1].Server, s[1].datname, s[1].target.Labels["deployment"] = s[0].Server, "billing", "billing"
			w.run(5, free, "billing-1")
			w.want("a", health.Bad, want)
		})
	}
}

func TestLostLeaderComesBeforeALockThatNeverHadOne(t *testing.T) {
	inWorld(t, "a b", func(w *world, s ...*server) {
		s[1].Server, s[1].datname = s[0].Server, "tenant"
		w.run(5, free, "api-1")
		w.run(5, free, free)

		if got := w.report().Summary; got != "shop: no leader in database tenant (and 1 more)" {
			t.Errorf("the summary is %q", got)
		}
	})
}

func TestCommandChangesToTheDirectoryOfRelativePaths(t *testing.T) {
	inWorld(t, "a", func(w *world, s ...*server) {
		w.ConfigFile = "/etc/exporter.yml"
		w.run(5, free)
		w.want("a", health.Bad, "\nleader-exporter locks --config.file=/etc/exporter.yml\n")

		s[0].target.Directory = "/srv/my exporter"
		w.want("a", health.Bad, "(cd '/srv/my exporter' && leader-exporter locks --config.file=/etc/exporter.yml)")
	})
}

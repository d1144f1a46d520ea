package health_test

import (
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/health"
)

func TestOldPrimaryIsRedForAsLongAsItsAlertFires(t *testing.T) {
	inWorld(t, "a", func(w *world, s ...*server) {
		w.run(5, "api-1")
		s[0].timeline = 2
		w.run(5, "api-2")
		w.want("a", health.Good)

		s[0].timeline = 1
		w.run(5, free)
		w.want("a", health.Bad, "this server is an old primary", "ask your failover tool", "!Check that the replicas run")
		w.run(5, "psql:no_replica")
		w.want("a", health.Bad, "old primary", "psql holds")
		w.run(100, "api-3")
		w.want("a", health.Bad, "api-3 leads", "If it has chosen a newer one that runs", "Otherwise, stop nothing")

		time.Sleep(6*time.Hour - 2*time.Minute)
		w.run(1, "api-3")
		w.want("a", health.Bad)
		w.run(20, "api-3")
		w.want("a", health.Good)
	})
}

func TestNewerPrimaryCountsOnlyInItsClusterAndService(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(b *server)
		want   health.Tone
	}{
		"the same":           {func(*server) {}, health.Bad},
		"another cluster":    {func(b *server) { b.SystemIdentifier = 8 }, health.Good},
		"another deployment": {func(b *server) { b.target.Labels["deployment"] = "staging" }, health.Good},
	} {
		t.Log(name)
		inWorld(t, "a b", func(w *world, s ...*server) {
			s[1].timeline = 2
			tc.change(s[1])
			w.run(5, down, "api-2")
			w.run(5, "api-1", down)
			w.want("a", tc.want)
		})
	}

	inWorld(t, "a", func(w *world, s ...*server) {
		s[0].timeline = 2
		w.run(5, "api-1")
		s[0].timeline, s[0].SystemIdentifier = 1, 8 // as after pg_upgrade
		w.run(5, "api-2")
		w.want("a", health.Good)
	})
}

func TestTwoPrimariesAreNeverGreen(t *testing.T) {
	inWorld(t, "a b", func(w *world, s ...*server) {
		w.run(5, "api-1", standby)
		w.want("a", health.Good)

		s[1].timeline = 2
		w.run(5, free, "api-2")
		w.want("b", health.Unsure, "several primaries", "ask your failover tool about the targets a, b", "shards")
		w.run(5, "api-1", "api-2")
		w.want("a", health.Bad, "2 leaders", "give each its own deployment label")
		w.run(5, free, "psql:no_replica")
		w.want("b", health.Bad, "psql holds", "on the server of target b")
		w.run(5, free, free)
		w.want("b", health.Bad, "Check that the replicas run")

		s[1].datname = "other"
		w.run(5, "api-1", "api-2")
		w.want("b", health.Unsure, "several primaries")
	})
}

func TestTwoTargetsOfOneServerAreOnePrimary(t *testing.T) {
	inWorld(t, "a b", func(w *world, s ...*server) {
		s[1].Server = s[0].Server
		w.run(5, "api-1", "api-1")
		w.want("a", health.Good)
		w.run(5, "api-1", down)
		w.want("b", health.Unsure, "!only as a standby")
	})
}

func TestKnownViewComesBeforeAnUnknownOne(t *testing.T) {
	inWorld(t, "a b", func(w *world, s ...*server) {
		s[1].Server = s[0].Server
		w.run(5, free, free)
		s[0].snapshot.Locks[0].Known, s[0].snapshot.Locks[0].Expired = false, true
		w.want("b", health.Bad, "No leader")
	})
}

func TestServerThatIsDownIsNeverStartedUnasked(t *testing.T) {
	const asStandby = "ask your failover tool: if that has chosen target b in its place, it may return only as a standby"

	inWorld(t, "a b", func(w *world, s ...*server) {
		w.run(5, "api-1", standby)
		id := w.card("a").ID()
		w.run(5, down, standby)
		w.want("a", health.Unsure, "do not start it before you have asked your failover tool", "!only as a standby")
		if got := w.card("a").ID(); got != id {
			t.Errorf("the card's ID has changed from %s to %s, so the browser replaces it", id, got)
		}

		w.run(5, down, free)
		w.want("a", health.Unsure, asStandby)
		w.restart()
		w.run(5, down, "api-2")
		w.want("a", health.Unsure, asStandby)

		s[1].SystemIdentifier = 8
		w.run(5, down, "api-3")
		w.want("a", health.Unsure, "!only as a standby")
	})
}

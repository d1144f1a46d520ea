package health_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/health"
	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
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

func TestServerThatIsAStandbyAgainProvesNoNewerPrimary(t *testing.T) {
	inWorld(t, "a b", func(w *world, s ...*server) {
		s[1].timeline = 2
		w.run(5, "api-1", free)
		w.want("a", health.Bad, "old primary")
		if runbook := w.card("a").Advice.Runbook; runbook != "BackgroundLeaderOnOldPrimary" {
			t.Errorf("one leader on an old primary has the runbook %s", runbook)
		}

		w.run(5, "api-1", down)
		w.want("a", health.Bad, "old primary")
		w.run(5, "api-1", standby)
		w.want("a", health.Good)
		w.run(5, "api-1", down)
		w.want("a", health.Good)

		w.run(5, "api-1", free) // a second drill
		w.want("a", health.Bad, "old primary")
	})

	// The alert fires, because one target has seen both.
	inWorld(t, "a", func(w *world, s ...*server) {
		s[0].timeline = 2
		w.run(5, "api-2")
		w.run(5, standby)
		s[0].timeline = 1
		w.run(5, "api-1")
		w.want("a", health.Bad, "old primary")
	})
}

func TestTargetsWithoutADeploymentAreOneServiceOnlyWithEqualLabelsInOneCluster(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(b *server)
		want   health.Tone
	}{
		"the same":        {func(*server) {}, health.Bad},
		"an empty label":  {func(b *server) { b.target.Labels = map[string]string{"env": ""} }, health.Bad},
		"another label":   {func(b *server) { b.target.Labels = map[string]string{"env": "staging"} }, health.Good},
		"another cluster": {func(b *server) { b.SystemIdentifier = 8 }, health.Good},
	} {
		t.Log(name)
		inWorld(t, "a b", func(w *world, s ...*server) {
			s[0].target.Labels, s[1].target.Labels = nil, nil
			tc.change(s[1])
			w.run(5, "api-1", "api-2")
			w.want("a", tc.want)
		})
	}
}

func TestCardOfADeadServerNamesOnlyTheLeaderOfItsDatabase(t *testing.T) {
	for datname, want := range map[string]string{"db": "api-2 leads on target b", "billing": ""} {
		inWorld(t, "a b", func(w *world, s ...*server) {
			s[1].datname = datname
			w.run(5, "api-1", standby)
			w.run(5, down, "api-2")

			if got := w.card("a").Headline.Instead; got != want {
				t.Errorf("with a leader in %s, the card says %q, want %q", datname, got, want)
			}
		})
	}
}

// A standby never shows the lock, so the exporter does not learn its database.
func TestStandbyThatStopsHidesNoLeader(t *testing.T) {
	inWorld(t, "a b", func(w *world, _ ...*server) {
		w.run(5, "api-1", standby)

		for range 2 {
			w.run(5, "api-1", down)
			w.want("a", health.Good, "api-1")
			w.want("b", health.Unsure, "Cannot query target b", "!Unknown who leads")
			if got, want := w.card("b").Headline.Instead, "api-1 leads on target a, in database db"; got != want {
				t.Errorf("the card says %q, want %q", got, want)
			}
			w.restart()
		}
	})
}

// countingHistory counts the queries.
type countingHistory struct {
	health.History
	queries int
}

func (h *countingHistory) Terms(q history.Query) (history.Page, error) {
	h.queries++
	return h.History.Terms(q)
}

func TestDeadTargetsCostLinearTime(t *testing.T) {
	queries := func(targets int, shareDatabase bool) int {
		var names, leaders []string
		for i := range targets {
			names, leaders = append(names, fmt.Sprint("t", i)), append(leaders, "api-1")
		}

		counted := &countingHistory{}
		inWorld(t, strings.Join(names, " "), func(w *world, all ...*server) {
			for _, s := range all {
				if !shareDatabase {
					s.Server, s.datname = all[0].Server, s.name
				}
			}
			w.run(2, leaders...)
			w.run(2, slices.Repeat([]string{down}, targets)...)

			counted.History, w.History = w.History, counted
			w.want(names[targets-1], health.Unsure, "last: api-1")
		})
		return counted.queries
	}

	for _, shareDatabase := range []bool{true, false} {
		if few, many := queries(4, shareDatabase), queries(40, shareDatabase); many > 10*few {
			t.Errorf("one database: %v; 4 targets cost %d queries, and 40 cost %d", shareDatabase, few, many)
		}
	}
}

func TestCardOfADeadTargetNamesOnlyALeaderOfItsDatabases(t *testing.T) {
	for databases, want := range map[string]string{
		"db ledger":   "",
		"db shop":     "api-2 leads on target b, in database shop",
		"db ledger *": "api-2 leads on target b, in database shop",
	} {
		inWorld(t, "a b", func(w *world, s ...*server) {
			s[1].Server = s[0].Server
			s[1].datname = "shop"
			s[0].target.Labels = nil
			s[1].target.Labels = nil
			s[0].target.Locks[0].Databases = strings.Fields(databases)
			w.run(5, "api-1", "api-2")
			w.run(5, down, "api-2")

			if got := w.card("a").Headline.Instead; got != want {
				t.Errorf("for %s, the card says %q, want %q", databases, got, want)
			}
			if got := w.report().Summary; strings.Count(strings.ToLower(got), "target a") != 1 {
				t.Errorf("for %s, the heading is %q", databases, got)
			}
		})
	}
}

func TestStepNamesTheOldPrimaryOfATargetForBothServers(t *testing.T) {
	inWorld(t, "a", func(w *world, s ...*server) {
		s[0].timeline = 2
		w.run(5, "api-2")
		s[0].timeline = 1
		w.run(5, "api-1")
		w.want("a", health.Bad, "stop the server of target a")

		s[0].snapshot.Locks[0].Timeline.ServerAddr = "10.0.0.1:5432"
		w.want("a", health.Bad, "stop the server 10.0.0.1:5432 of target a")
	})
}

func TestStandbyHasNoOngoingTerm(t *testing.T) {
	inWorld(t, "a b", func(w *world, _ ...*server) {
		w.run(5, "api-1", standby)
		w.run(5, down, "api-2")
		w.run(5, standby, "api-2")

		page, err := w.store.Terms(history.Query{})
		terms := status.CurrentTerms(w.Targets).Convert(page).Terms
		if err != nil || len(terms) != 2 || !terms[0].Ongoing || terms[1].Ongoing {
			t.Errorf("want only the newer of two terms to be ongoing: %+v, %v", terms, err)
		}
	})
}

package leader_test

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/lockkey"
)

func inElection(name string) func(*leader.Config) {
	return func(c *leader.Config) { c.Election = name }
}

// R19: In one database, each service with a name of its own has a leader, beside the default election. A second
// replica of a service is a standby.
func TestPostgresServicesWithOwnElectionsAllLead(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	for _, election := range []string{"", "billing", "mail"} {
		leads := newReplica(t, db.Pool(t), maxWait, inElection(election)).run(t)
		awaitLeader(t, leads)
		standby := newReplica(t, db.Pool(t), shortInterval, inElection(election)).run(t)
		pgtest.Eventually(t, maxWait, "two checks of the second replica", func() (bool, string) {
			return standby.pool.Stat().AcquireCount() >= 2, ""
		})
		leads.requireLeader(t)
		standby.requireStandby(t)
	}
}

// R16: All metrics of a named election have its name as a label. Electors of several named elections can share a
// registry.
func TestMetricsOfNamedElectionsHaveItsName(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		registry := prometheus.NewRegistry()
		for _, election := range []string{"billing", "mail", "billing"} {
			newReplica(t, server.Client("a").Pool(t), interval, inElection(election),
				func(c *leader.Config) { c.Registerer = registry })
		}
		families, err := registry.Gather()
		if err != nil || len(families) != 6 {
			t.Fatalf("gathered %v, %v; want six metrics", families, err)
		}
		for _, family := range families {
			var elections []string
			for _, metric := range family.GetMetric() {
				for _, label := range metric.GetLabel() {
					elections = append(elections, label.GetName()+"="+label.GetValue())
				}
			}
			if got := strings.Join(elections, " "); got != "election=billing election=mail" {
				t.Errorf("%s has the labels %s", family.GetName(), got)
			}
		}
	})
}

// R16: The default election and a named one cannot share a registry. The error says what to do.
func TestNewExplainsThatElectionsCannotShareRegistry(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		pool := server.Client("a").Pool(t)
		for _, elections := range [][2]string{{"", "mail"}, {"mail", ""}} {
			r := newReplica(t, pool, interval, inElection(elections[0]))
			_, err := leader.New(leader.Config{Pool: pool, Registerer: r.registry, Election: elections[1]})
			if err == nil || !strings.Contains(err.Error(), "prometheus.Gatherers; keep each Config.Election") {
				t.Errorf("elections %q: %v", elections, err)
			}
		}
	})
}

// R16: A gauge of the service with the same name has nothing to do with elections. The error says what to do instead.
func TestNewExplainsThatTheServiceMustNotRegisterTheGauge(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		for _, election := range []string{"", "mail"} {
			registry := prometheus.NewRegistry()
			registry.MustRegister(prometheus.NewGauge(prometheus.GaugeOpts{Name: "plexsphere_background_leader", Help: "Ours."}))

			_, err := leader.New(leader.Config{Pool: server.Client("a").Pool(t), Registerer: registry, Election: election})
			if err == nil || !strings.Contains(err.Error(), "remove your own") || strings.Contains(err.Error(), "Election") {
				t.Errorf("election %q: %v", election, err)
			}
		}
	})
}

// Each log line of a named election has its name.
func TestLogLinesOfNamedElectionHaveItsName(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		var log syncbuf.Buffer
		newReplica(t, server.Client("a").Pool(t), interval, inElection("billing"),
			func(c *leader.Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) }).run(t)
		synctest.Wait()
		if !strings.Contains(log.String(), `msg="background leader lock acquired" election=billing`) {
			t.Errorf("log %s", log.String())
		}
	})
}

// R19: Key overrides the lock of a named election, so a service can name the election that it already has.
func TestNamedElectionCanKeepItsKey(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		newReplica(t, server.Client("a").Pool(t), interval, inElection("main"),
			func(c *leader.Config) { c.Key = lockkey.BackgroundLeader() }).run(t)
		synctest.Wait()
		requireHolder(t, server, "a")
	})
}

// R19: New refuses an invalid name, even if the lock has a key.
func TestNewRejectsInvalidElection(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		_, err := leader.New(leader.Config{
			Pool: server.Client("a").Pool(t), Election: "Billing", Key: lockkey.BackgroundLeader(),
		})
		if err == nil || !strings.Contains(err.Error(), `Config.Election: lockkey: invalid name "Billing"`) {
			t.Errorf("New with an invalid name: %v", err)
		}
	})
}

// R19: Two elections that write to one gauge log one warning. Two electors of one election, or named ones, log none.
func TestElectionsThatShareAGaugeWarn(t *testing.T) {
	inBubble(t, func(t *testing.T, server *leadertest.Server) {
		pool := server.Client("a").Pool(t)
		for _, test := range []struct {
			first, second string
			key           lockkey.Key
			warnings      int
		}{
			{"", "", lockkey.Bigint(7), 1},
			{"a", "a", lockkey.Bigint(7), 1},
			{"", "", lockkey.Key{}, 0},
			{"a", "b", lockkey.Key{}, 0},
		} {
			first := newReplica(t, pool, interval, func(c *leader.Config) { c.Election = test.first })
			second := newReplica(t, pool, interval, func(c *leader.Config) {
				c.Election, c.Key, c.Registerer = test.second, test.key, first.registry
			})
			if got := second.logs.With("WARN background leader shares its gauge"); len(got) != test.warnings {
				t.Errorf("%+v: %q", test, got)
			}
		}
	})
}

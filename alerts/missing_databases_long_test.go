//go:build long

package alerts_test

import (
	"fmt"
	"testing"
)

// replaced returns a database whose leader changes five times, every 45 seconds.
func replaced(name string, from int) database {
	terms := []span{{0, from}}
	for now := from; now < from+4*45; now += 45 {
		terms = append(terms, span{now + 2, now + 45})
	}
	return ledDuring("", name, append(terms, span{from + 4*45 + 2, forever})...)
}

func lostLeaders(interval int) []story {
	shop, accounts := ledDuring("", "shop", span{0, forever}), ledDuring("", "accounts", span{0, begins})
	elsewhere := ledDuring("other", "accounts", span{0, begins})
	down, demoted := elsewhere, elsewhere
	down.databaseDown, demoted.standby = span{begins, forever}, span{begins, forever}
	twice, failing, restarted := watching(shop, accounts), watching(shop, accounts), watching(shop, accounts)
	twice.exporters = append(twice.exporters, exporter{instance: "y", databases: []database{shop, accounts}})
	twice.exporters[0].restarts = 10 * minute
	failing.exporters[0].away = span{10 * minute, 10*minute + interval}
	restarted.exporters[0].restarts = 11 * minute

	const alert = missing + "accounts"
	page := lasts(alert, interval+2*minute+15)
	return []story{
		{name: "two databases of one target", world: watching(shop, accounts), must: page},
		{name: "two targets", world: watching(shop, elsewhere), must: page},
		{name: "all databases", world: watching(ledDuring("", "postgres"), shop, accounts), must: page},
		{name: "one of two servers is down", world: watching(shop, down), must: page, once: []string{targetDown}},
		{
			name: "no leader after a failover", world: watching(shop, demoted, ledDuring("", "accounts")), must: page,
			once: []string{onStandby},
		},
		{name: "one of two exporters restarts", world: twice, must: page},
		{name: "a scrape fails", world: failing, must: page},
		{name: "a rollout in the other database", world: watching(replaced("shop", 8*minute), accounts), must: page},
		{
			name: "the only exporter restarts and forgets", world: restarted,
			must: map[string]span{alert: {page[alert][0], 11 * minute}}, over: 13 * minute,
		},
		{
			name: "the leader returns", world: watching(shop, ledDuring("", "accounts", span{0, begins}, span{600, forever})),
			must: map[string]span{alert: {page[alert][0], 600}}, once: []string{gap},
			ended: map[string]int{alert: 12 * minute},
		},
	}
}

func healthyDatabases() []story {
	shop, accounts := ledDuring("", "shop", span{0, forever}), ledDuring("", "accounts", span{0, forever})
	retired, old := ledDuring("", "accounts", span{0, begins}), ledDuring("old", "accounts", span{0, begins})
	promoted := ledDuring("", "accounts", span{begins + 30, forever})
	promoted.standby = span{0, begins + 20}
	dropped, unlisted, demoted, down := retired, retired, old, old
	dropped.dropped, unlisted.unlisted = span{begins + minute, forever}, span{begins + minute, forever}
	demoted.standby, down.databaseDown = span{begins + minute, forever}, span{begins, forever}

	restarted, moved, halfBlind := watching(shop, accounts), watching(shop, accounts), watching(shop, accounts)
	restarted.exporters[0].restarts, restarted.exporters[0].away = begins, span{begins - 20, begins}
	moved.exporters[0].away = span{begins, forever}
	moved.exporters = append(moved.exporters,
		exporter{instance: "y", databases: []database{shop, accounts}, away: span{0, begins}, restarts: begins})
	halfBlind.exporters = append(halfBlind.exporters, exporter{instance: "y", databases: []database{down}})
	scraped, rolling := watching(shop, retired), watching(replaced("shop", 8*minute), retired)
	scraped.replicas = steady(forever).replicas
	for i, term := range replaced("shop", 8*minute).replicas[0].terms {
		rolling.replicas = append(rolling.replicas,
			replica{instance: fmt.Sprint(i), lives: span{0, term[1]}, terms: []span{term}})
	}
	visited := ledDuring("", "postgres")
	visited.stranger = span{begins, begins + 20}
	var tenants []database
	for i := range 6 {
		stops := begins + 30*i
		tenants = append(tenants, ledDuring("", fmt.Sprint("tenant", i), span{0, stops}, span{stops + 30, forever}))
	}
	return []story{
		{name: "psql held the key once", world: watching(shop, visited)},
		{name: "six tenants restart in turn", world: watching(tenants...), once: []string{gap}},
		{name: "never had a leader", world: watching(shop, ledDuring("", "postgres"), ledDuring("other", "accounts"))},
		{name: "dropped", world: watching(shop, dropped)},
		{name: "dropped from all databases", world: watching(shop, unlisted)},
		{name: "a standby", world: watching(shop, demoted), once: []string{onStandby}},
		{
			name: "an old primary", world: watching(shop, old, promoted),
			once: []string{gap}, may: []string{onStandby},
		},
		{
			name: "an old primary that is down", world: watching(shop, down, promoted),
			once: []string{gap, targetDown}, may: []string{onStandby},
		},
		{name: "a scraped replica leads", world: scraped},
		{name: "a rollout of scraped replicas", world: rolling},
		{name: "a rollout", world: watching(shop, replaced("accounts", begins))},
		{name: "the exporter restarts", world: restarted},
		{name: "the exporter is replaced", world: moved},
		{name: "one of two exporters cannot connect", world: halfBlind, once: []string{targetDown}},
	}
}

func TestLongEachDatabaseThatHasLostItsLeaderPages(t *testing.T) {
	t.Parallel()
	for _, interval := range []int{15, 60} {
		t.Run(fmt.Sprint(interval, "s"), func(t *testing.T) {
			t.Parallel()
			var stories []story
			for round := range rounds(1, 3) {
				for _, s := range append(lostLeaders(interval), healthyDatabases()...) {
					s.name, s.scrape = fmt.Sprint(s.name, " ", round), interval
					stories = append(stories, s)
				}
			}
			ruler{evaluation: 15, only: allAlerts(t)}.tell(t, 15*minute, stories)
		})
	}
}

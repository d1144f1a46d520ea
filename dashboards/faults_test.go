package dashboards_test

import (
	"fmt"
	"testing"
)

// Queries of the fleet dashboard.
const (
	allDeployments = "fleet.json: Deployments: A"
	withOneLeader  = "fleet.json: Deployments: B"
	withoutLeader  = "fleet.json: Deployments without exactly one leader: A"
	notScraped     = "fleet.json: Deployments without exactly one leader: C"
	withoutLock    = "fleet.json: Deployments without exactly one leader: D"
	fleetColumn    = "fleet.json: Who leads: "
)

func held(values string) series { return lockSeries("leader_lock_held", values) }

func TestFleetCountsFaultsAndListsThemFirst(t *testing.T) {
	t.Parallel()
	gone := []series{claim("a", "1x44 stale"), held("1x44 stale"), {exporterUp, "1x44 stale"}}
	runScenarios(t, scenario{
		name: "one leader", input: []series{claim("a", "1x60"), held("1x60")},
		want: map[string][]sample{
			withOneLeader: total(1), withoutLeader: total(0), notScraped: total(0), withoutLock: total(0),
			fleetColumn + "Order": inRow(2),
		},
	}, scenario{
		name: "a leader without the lock", input: []series{claim("a", "1x60"), held("0x60")},
		want: map[string][]sample{
			withOneLeader: total(0), withoutLeader: total(0), withoutLock: total(1),
			fleetColumn + "Leaders": inRow(-2), fleetColumn + "Order": inRow(0),
		},
	}, scenario{
		name: "two leaders", input: []series{claim("a", "1x60"), claim("b", "1x60")},
		want: map[string][]sample{fleetColumn + "Order": inRow(0)},
	}, scenario{
		name: "gone for 15 minutes", input: gone, timeRange: "5m",
		want: map[string][]sample{allDeployments: total(1), notScraped: total(1), fleetColumn + "Order": inRow(0)},
	}, scenario{
		name: "gone for 7 hours", input: gone, at: "8h",
		want: map[string][]sample{allDeployments: nil, fleetColumn + "Order": nil},
	}, scenario{
		name: "a renamed election", input: []series{claim("a", "1x60"), claimIn("old", "a", "1x44 stale")},
		want: map[string][]sample{notScraped: total(0), fleetColumn + "Order": inRow(2)},
	})
}

// database returns what an exporter reports about a database of a primary. Without a value for led, it is unknown.
func database(target, name string, terms int, led string) []series {
	server := fmt.Sprintf(`deployment="demo",instance="x",target=%q`, target)
	lock := fmt.Sprintf(`{%s,datname=%q,lock="background-leader"}`, server, name)
	all := []series{{"leader_lock_terms_total" + lock, fmt.Sprint(terms, "x60")}}
	if led == "" {
		return append(all, series{"leader_lock_up{" + server + "}", "0x60"})
	}
	return append(all, series{"leader_lock_led" + lock, led + "x60"}, series{"leader_lock_held" + lock, led + "x60"},
		series{"leader_lock_up{" + server + "}", "1x60"}, series{"leader_lock_database_in_recovery{" + server + "}", "0x60"})
}

func TestExporterAloneAnswersForEachDatabase(t *testing.T) {
	t.Parallel()
	const leadersNow, timeline = "deployment.json: Leaders now: A", "deployment.json: Who holds the lock: A"
	beside := func(more ...series) []series { return append(database("t", "shop", 1, "1"), more...) }
	healthy := map[string][]sample{
		withOneLeader: total(1), withoutLeader: total(0), notScraped: total(0), leadersNow: ofDemo(1),
		fleetColumn + "Lock": inRow(1), fleetColumn + "Exporter": ofDemo(1), fleetColumn + "Order": inRow(2),
	}
	runScenarios(t,
		scenario{name: "one database", input: beside(), want: healthy},
		scenario{name: "two databases", input: beside(database("u", "accounts", 1, "1")...), want: healthy},
		scenario{name: "one never had a leader", input: beside(database("u", "postgres", 0, "0")...), want: healthy},
		scenario{name: "an old primary", input: beside(database("u", "shop", 1, "0")...), want: healthy},
		scenario{
			name: "a scraped replica leads", want: healthy,
			input: beside(append(database("u", "accounts", 1, "0"), claim("a", "1x60"))...),
		},
		scenario{
			name: "one has lost its leader", input: beside(database("u", "accounts", 1, "0")...),
			want: map[string][]sample{
				withOneLeader: total(0), withoutLeader: total(1), notScraped: total(0), leadersNow: ofDemo(0),
				fleetColumn + "Lock": inRow(0), fleetColumn + "Order": inRow(0), timeline: inRow(0, `holder="nobody"`),
				"deployment.json: Leaders and lock holders: F": ofDemo(0),
			},
		},
		scenario{
			name: "one of two servers is down", input: beside(database("u", "accounts", 1, "")...),
			want: map[string][]sample{
				withOneLeader: total(0), leadersNow: nil, fleetColumn + "Lock": nil, fleetColumn + "Exporter": ofDemo(0),
				fleetColumn + "Order": inRow(1), timeline: inRow(1, `holder="unknown"`),
			},
		},
		scenario{
			name: "the only server is down", input: database("t", "shop", 1, ""),
			want: map[string][]sample{withOneLeader: total(0), notScraped: total(1), leadersNow: nil},
		},
		scenario{
			name: "the replicas have vanished", input: beside(claim("a", "1x44 stale")),
			want: map[string][]sample{
				withOneLeader: total(0), notScraped: total(1), leadersNow: nil, fleetColumn + "Order": inRow(0),
			},
		},
	)
}

// The outage lasts from minute 51 to 54, so no step falls into it.
func TestTimelinesShowAnOutageBetweenTwoSteps(t *testing.T) {
	t.Parallel()
	const outage = "1x50 0x3 1x20"
	input := []series{
		claim("a", outage), claim("b", "0x75"), held(outage), lockSeries("leader_lock_holders", outage),
		holderIs("a", "1x50 stale _x3 1x20"),
		{exporterUp, outage},
		{`background_leader:exactly_one:bool{deployment="demo"}`, outage},
		{`ALERTS{deployment="demo",alertname="BackgroundLeaderMissing",alertstate="firing"}`, "_x52 1 1 1 stale"},
	}
	broken := map[string][]sample{
		"deployment.json: Who holds the lock: A":       inRow(0, `holder="nobody"`),
		"deployment.json: Leaders and lock holders: A": ofDemo(0),
		"deployment.json: Leaders and lock holders: B": ofDemo(0),
		"deployment.json: Alerts: A":                   ofDemo(1, `alertname="BackgroundLeaderMissing"`),
		"deployment.json: Exporter: A":                 ofDemo(0, `target="t"`),
		fleetColumn + "Holder":                         inRow(1, `holder="a",application_name="a"`), // shows the present
	}
	healthy := map[string][]sample{
		"deployment.json: Who holds the lock: A":       inRow(1, `holder="a",application_name="a"`),
		"deployment.json: Leaders and lock holders: A": ofDemo(1),
		"deployment.json: Leaders and lock holders: B": ofDemo(1),
		"deployment.json: Alerts: A":                   ofDemo(0, `alertname="none"`),
		"deployment.json: Exporter: A":                 ofDemo(1, `target="t"`),
	}
	runScenarios(t,
		scenario{name: "7 days", input: input, timeRange: "7d", step: "5m", at: "55m", want: broken},
		scenario{name: "14 days", input: input, timeRange: "14d", step: "10m", want: broken},
		scenario{name: "the next step", input: input, timeRange: "14d", step: "10m", at: "70m", want: healthy},
		scenario{name: "a step without a scrape", input: input, step: "15s", at: "70m30s", want: healthy},
		scenario{
			name: "a handover", input: []series{claim("a", "1x54 0x5"), claim("b", "0x54 1x5")}, step: "10m",
			want: map[string][]sample{"deployment.json: Leaders and lock holders: A": ofDemo(1)},
		},
		scenario{
			name: "two leaders", input: []series{claim("a", "1x56 0x3"), claim("b", "0x52 1x7")}, step: "10m",
			want: map[string][]sample{"deployment.json: Leaders and lock holders: A": ofDemo(2)},
		},
	)
}

func TestExporterDecidesWhetherTheHolderLeads(t *testing.T) {
	t.Parallel()
	const lock = `target="t",datname="d",lock="background-leader"`
	holding := func(led string, more ...series) []series {
		return append(more, held("1x60"), holderIs("a", "1x60"), lockSeries("leader_lock_led", led),
			lockSeries("leader_lock_term_start_timestamp_seconds", "7x60"))
	}
	leading := map[string][]sample{
		"deployment.json: Leaders now: A":        ofDemo(1),
		"deployment.json: Current term: Leads":   inRow(1, lock),
		"deployment.json: Who holds the lock: A": inRow(1, `holder="a",application_name="a"`),
		"deployment.json: New leader":            ofDemo(7000, lock, `holder="a",application_name="a"`),
		fleetColumn + "Lock":                     inRow(1),
		fleetColumn + "Leader since":             inRow(7000),
		withOneLeader:                            total(1),
	}
	notLeading := func(state float64) map[string][]sample {
		return map[string][]sample{
			"deployment.json: Leaders now: A":              ofDemo(state),
			"deployment.json: Current term: Leads":         inRow(0, lock),
			"deployment.json: Who holds the lock: A":       inRow(0, `holder="holder does not lead"`),
			"deployment.json: Leaders and lock holders: F": ofDemo(0),
			"deployment.json: New leader":                  nil,
			fleetColumn + "Lock":                           inRow(-1),
			fleetColumn + "Leader since":                   nil,
			withOneLeader:                                  total(0),
			withoutLeader:                                  total(1),
		}
	}
	runScenarios(t,
		scenario{name: "a leader", input: holding("1x60", claim("a", "1x60")), want: leading},
		scenario{name: "an exporter without a verdict", input: holding("_", claim("a", "1x60")), want: leading},
		scenario{name: "psql", input: holding("0x60", claim("a", "0x60")), want: notLeading(-1)},
		scenario{name: "psql, and no replica is scraped", input: holding("0x60"), want: notLeading(-1)},
		scenario{name: "a silent holder claims to lead", input: holding("0x60", claim("a", "1x60")), want: notLeading(-3)},
	)
}

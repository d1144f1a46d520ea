package dashboards

import (
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// How many gaps and overlaps have ended in the time range. A series of the rules returns to 0 after each.
const (
	gapsInRange = `max by (deployment, election) (
  round(increase(leader_lock_gaps_total{}[$__range]))
  or resets(background_leader:recent_gap:bool{}[$__range])
    + last_over_time(background_leader:recent_gap:bool{}[$__range])
)`
	overlapsInRange = `max by (deployment, election) (
  resets(background_leader:recent_overlap:seconds{}[$__range])
  + sgn(last_over_time(background_leader:recent_overlap:seconds{}[$__range]))
)`
)

func episodeCountPanel(title, expr string) *dashboard.PanelBuilder {
	return countPanel(title, "sum("+expr+")", faultCount(),
		"How many ended in this time range, after more than 1.1 check intervals. In a gap no replica leads, and in an "+
			"overlap several do. Overlaps need the metrics of the Go library and the recording rules.")
}

func objectivePanel() *dashboard.PanelBuilder {
	return panel{
		title: "One leader, last 30 days", unit: units.PercentUnit, states: []state{{0, "", plain}},
		queries: []query{instantQuery("{{deployment}} {{election}}",
			maxByElection("avg_over_time(background_leader:exactly_one:bool{}[30d])"))},
		description: "Share of the time in which exactly one replica claimed to lead, as far as Prometheus keeps it. It " +
			"needs the recording rules, and ignores faults of up to two minutes.",
	}.stat().Decimals(2)
}

func episodeLengthPanel() *dashboard.PanelBuilder {
	const measured = "leader_lock_last_gap_seconds{} * sgn(increase(leader_lock_gaps_total{}[$__rate_interval]))"
	recorded := func(kind string) string {
		return maxByElection("max_over_time(background_leader:recent_" + kind + ":seconds{}[$__rate_interval])")
	}
	return panel{
		title: "Length of gaps and overlaps", unit: units.Seconds, softMax: new(10.0),
		queries: []query{
			rangeQuery("gap, database says {{election}}", maxByElection(measured)).in(yellow),
			rangeQuery("gap, replicas say {{election}}", recorded("gap")).in(orange),
			rangeQuery("overlap, replicas say {{election}}", recorded("overlap")).in(purple),
		},
		description: "A peak begins at the end of a gap or an overlap, and its height is the length.",
	}.lines()
}

func totalsPanel() *dashboard.PanelBuilder {
	seconds := func(name string) string { return "increase(leader_lock_" + name + "_seconds_total{}[$__range])" }
	// In a ratio, it does not matter how many exporters watched, together or after each other.
	led := column{
		title: "Database: led", unit: units.PercentUnit, decimals: 3, sorts: true,
		query: "sum by (deployment, election) (" + seconds("led") + ")\n/ sum by (deployment, election) (" +
			seconds("led") + " + " + seconds("leaderless") + ")",
	}
	unseen := column{title: "Database: unknown", unit: units.Seconds, query: maxByElection(seconds("unknown"))}
	longest := func(kind string) column {
		return column{
			title: "Replicas: longest " + kind, unit: units.Seconds, decimals: 1,
			query: maxByElection("max_over_time(background_leader:recent_" + kind + ":seconds{}[$__range])"),
		}
	}
	return panel{
		title: "Gaps and overlaps",
		description: "\"Led\" is a share of the time that the exporter saw, and even a healthy handover lowers it. An " +
			"outage of the database counts as unknown time. With several exporters, the table shows the longest unknown " +
			"time that one of them reports. The replicas' columns need the recording rules.",
	}.table([]label{{"deployment", "Deployment", 0}, {"election", "Election", 90}},
		led, unseen, longest("gap"), longest("overlap"))
}

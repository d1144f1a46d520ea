package dashboards

import (
	"slices"

	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// Sums of 0 or 2 that last. With a scrape a minute, a healthy handover can look like one for two minutes.
const (
	lastingNone = `max by (deployment, election) (max_over_time(plexsphere_background_leader{}[130s])) == 0
and on (deployment, election) plexsphere_background_leader{} offset 130s`
	lastingFree = `max by (deployment, election) (
  max_over_time(leader_lock_led{}[130s]) or max_over_time(leader_lock_held{}[130s])
) == 0
and on (deployment, election) leader_lock_held{} offset 130s`
	// lastingSeveral leaves out a replica that is gone, whose last sample can stay for five minutes.
	lastingSeveral = `sum by (deployment, election) (max by (deployment, election, instance) (
  min_over_time(plexsphere_background_leader{}[130s])
  and plexsphere_background_leader{} offset 130s
  and time() - timestamp(plexsphere_background_leader{}) < 65
)) > 1`
)

// The steps in which a gap or an overlap has ended. The exporter counts gaps itself. The rules record what the replicas
// measured, and keep it for three minutes.
const (
	gapEnded = `0 * group by (deployment, election) (
  leader_lock_gaps_total{} > leader_lock_gaps_total{} offset $__interval
  or max_over_time(background_leader:recent_gap:bool{}[$__interval])
    > background_leader:recent_gap:bool{} offset $__interval
)`
	overlapEnded = `2 * group by (deployment, election) (
  max_over_time(background_leader:recent_overlap:seconds{}[$__interval])
  > background_leader:recent_overlap:seconds{} offset $__interval
)`
)

// axisWidth aligns the two graphs of a deployment.
const axisWidth = 30

// leadersPanel shows the worst value of each step, so that a range of weeks hides no outage.
func leadersPanel() *dashboard.PanelBuilder {
	const steps = replicasSay + "[$__interval:15s]"
	return leadersGraph("",
		rangeQuery("replicas say"+ofElection, "min_over_time("+steps+") == 0\nor max_over_time("+steps+")"),
		rangeQuery("database says"+ofElection, "min_over_time("+databaseSays+"[$__interval:15s])"))
}

// fleetLeadersPanel has few points, because each reads all deployments.
func fleetLeadersPanel() *dashboard.PanelBuilder {
	return leadersGraph("{{deployment}}: ",
		rangeQuery("replicas say, at worst", "min("+replicasSay+") == 0\nor max("+replicasSay+")"),
		rangeQuery("database says, at worst", "min("+databaseSays+")")).MaxDataPoints(150)
}

// leadersGraph marks the faults beside two lines, because a line also dips in a healthy handover. The marks are not in
// the legend, which many broken deployments would fill. Two series below the axis explain their colours instead.
func leadersGraph(prefix string, replicas, database query) *dashboard.PanelBuilder {
	type look = []dashboard.DynamicConfigValue
	line := func(width int) look {
		return custom(object{"lineWidth": width, "showPoints": common.VisibilityModeNever})
	}
	mark := custom(object{"hideFrom": common.HideSeriesConfig{Legend: true}})
	key := slices.Concat(line(1), custom(object{"hideFrom": common.HideSeriesConfig{Tooltip: true}}))
	bar := slices.Concat(mark, custom(object{"lineWidth": 12}))
	block := slices.Concat(mark, custom(object{"lineWidth": 12, "fillOpacity": 25}))
	dot := slices.Concat(mark, custom(object{"drawStyle": common.GraphDrawStylePoints, "pointSize": 14}))
	fault := func(text, expr string) query { return rangeQuery(prefix+text+ofElection, expr) }

	p := panel{
		title: "Leaders over time", unit: units.NoUnit,
		description: "Both lines should be 1. A bar is a 0 or a 2 that has lasted two minutes. A dot is the end of a gap " +
			"or an overlap of more than 1.1 check intervals, even between two scrapes. Point at either for its name.",
	}
	var looks []look
	add := func(q query, l look) { p.queries, looks = append(p.queries, q), append(looks, l) }
	add(replicas.in(blue), line(5))
	add(database.in(plain), line(2))
	add(rangeQuery("no leader", "vector(-1)").in(red), key)
	add(rangeQuery("several leaders", "vector(-1)").in(purple), key)
	add(fault("no replica leads", lastingNone).in(red), bar)
	add(fault("no holder leads", lastingFree).in(red), bar)
	add(fault("no leader in {{datname}}", lostDatabases("max_over_time(leader_lock_led{}[130s])")).in(red), bar)
	add(fault("several replicas lead", lastingSeveral).in(purple), block)
	add(fault("a gap has ended", gapEnded).in(red), dot)
	add(fault("an overlap has ended", overlapEnded).in(purple), dot)

	style := p.lineStyle()
	style.FillOpacity, style.AxisSoftMax, style.AxisWidth = new(0.0), new(2.0), new(float64(axisWidth))
	b := p.graph(style, common.TooltipDisplayModeSingle).Decimals(0).Interval("15s")
	for i, l := range looks {
		b.OverrideByQuery(refID(i), l)
	}
	return b
}

// whoLedPanel stacks bars of height 1. The last character of a name chooses its colour: Grafana's palettes include red,
// and its shades look alike.
func whoLedPanel() *dashboard.PanelBuilder {
	p := panel{
		title: "Who led", unit: units.NoUnit, queries: leaderNames(rangeQuery),
		description: "One colour for each leader, and one band for each election. It is empty where none was seen.",
	}
	style := p.lineStyle()
	style.DrawStyle, style.BarWidthFactor, style.FillOpacity = new(common.GraphDrawStyleBars), new(1.0), new(100.0)
	style.Stacking = &common.StackingConfig{Mode: new(common.StackingModeNormal), Group: new("A")}
	style.ShowPoints, style.AxisGridShow = new(common.VisibilityModeNever), new(false)
	style.AxisSoftMax, style.AxisWidth = new(1.0), new(float64(axisWidth))
	// A hidden axis would take no room, so its numbers become blanks.
	blank := dashboard.NewRangeMap()
	blank.Options.From, blank.Options.Result.Text = new(0.0), new(" ")
	b := p.graph(style, common.TooltipDisplayModeSingle).Interval("15s").
		Mappings([]dashboard.ValueMapping{{RangeMap: blank}})
	for _, c := range [][2]string{
		{"18fmt", green},
		{"29gnu", "#b8a46a"},
		{"3ahov", "#8a93b8"},
		{"4bipw", "super-light-blue"},
		{"5cjqx", "dark-green"},
		{"6dkry", "#2fb8b8"},
	} {
		b.OverrideByRegexp("^[^ :]*["+c[0]+"]([ :].*)?$",
			[]dashboard.DynamicConfigValue{{Id: "color", Value: object{"mode": "shades", "fixedColor": c[1]}}})
	}
	return b
}

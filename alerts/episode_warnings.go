package alerts

import "fmt"

// episodeAlerts warn of the episodes that did not page.
func episodeAlerts() []alert {
	const window formula = "max(10 W, 2 S + E)"
	longest := func(kind string) string {
		return "max by (deployment, election) (max_over_time(background_leader:unpaged_" + kind +
			":seconds[$window])) > $threshold"
	}
	return []alert{
		{
			name:     "BackgroundLeaderGap",
			severity: warning,
			expr:     longest("gap"),
			window:   window,
			reason:   "The alert outlasts the waits of Alertmanager, and episodes close together are one alert.",
			summary:  "The background work of $election had no leader for a while.",
			description: "For at least {{ $value | humanizeDuration }}, no replica of $election led. That is the longest " +
				"recent gap, and it has ended. A healthy handover takes at most one check interval.",
		},
		{
			name:     "BackgroundLeaderOverlap",
			severity: warning,
			expr:     longest("overlap"),
			window:   window,
			reason:   "See BackgroundLeaderGap.",
			summary:  "The background work of $election had several leaders for a while.",
			description: "For at least {{ $value | humanizeDuration }}, several replicas of $election led at the same time. " +
				"That is the longest recent overlap, and it has ended. Unguarded work may have run twice.",
		},
	}
}

// warningRecords have the length of the episodes that nobody knows of yet.
func warningRecords(p Params) []record {
	return []record{
		{
			name: "background_leader:unpaged_gap:seconds", comment: "The length of a gap that needs a warning.",
			expr: `max by (deployment, election) (` + episode + `{kind="gap"})` +
				unlessPaged(p, "gap", "BackgroundLeaderMissing|BackgroundLeaderPhantom") + `
				# It was no planned downtime.
				unless on (deployment)
				  max_over_time(background_leader_planned_downtime[$(` + string(handover+" + "+fresh) + `):$scrape]) == 1`,
		},
		{
			name: "background_leader:unpaged_overlap:seconds", comment: "The length of an overlap that needs a warning.",
			expr: "max by (deployment, election) (" + indent("\n"+episode+`{kind="overlap"}`+sampledOverlap()) + "\n)" +
				unlessPaged(p, "overlap", "BackgroundLeaderMultiple"),
		},
	}
}

// unlessPaged excludes the episodes for which one of these alerts has paged. Grafana has no series ALERTS, so there
// only the length can tell.
func unlessPaged(p Params, kind, pages string) string {
	if p.Format == FormatGrafana {
		return "\n# A longer one has paged.\n< $seconds(" + string(recent+" + "+handover) + " + 2 E + W)"
	}
	return fmt.Sprintf(`
		# It has not paged. A page that is resolved within the group_wait of Alertmanager reaches nobody.
		unless on (deployment, election) (
		  %[1]s
		  or (
		    count_over_time(%[1]s[$(%[2]s)]) > $unsent
		    # An episode that ends after the page is another one.
		    unless on (deployment, election)
		      max by (deployment, election) (%[3]s{kind=%[4]q}) - $seconds(S + E)
		      > max by (deployment, election) (max_over_time(
		        timestamp(%[1]s)[$(%[2]s):$(E)]
		      ))
		  )
		)`, `ALERTS{alertname=~"`+pages+`",alertstate="firing"}`, remembered, episodeEnd, kind)
}

// sampledOverlap finds overlaps of replicas that have only the gauge. Two replicas that claim to lead in the same n
// scrapes have overlapped for n - 2 scrape intervals, because they are scraped at different moments.
func sampledOverlap() string {
	return fmt.Sprintf(`
		or (
		  # Not all replicas publish their terms. Two claimed to lead in the same $sampledScrapes scrapes, `+
		`which takes $sampledSeconds seconds.
		  $sampledSeconds + 0 * max_over_time((
		    count by (deployment, election) (max by (deployment, election, instance) (
		      min_over_time(plexsphere_background_leader[$sampledWindow]) == 1
		      and count_over_time(plexsphere_background_leader[$sampledWindow]) >= $sampledScrapes
		    )) > 1
		    and on (deployment, election)
		      (plexsphere_background_leader unless plexsphere_background_leader_clock_timestamp_seconds)
		  )[$(%s):$scrape])
		  # It has ended.
		  unless %s > 1
		)`, fresh, indent(claims))
}

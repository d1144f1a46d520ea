package alerts

import "strings"

// An episode is a gap or an overlap that has ended, and that lasted longer than a healthy handover. The exporter and
// the replicas are its witnesses. One that does not end pages instead.

const (
	// fresh is how long the rules see an episode after its end. They wait for a replica that is gone for [recent].
	fresh formula = "3 S + T"

	// paged is the length from which an episode has certainly reached the pager.
	paged formula = "10 CI + 3 S + 2 T + L + W"

	clock = "plexsphere_background_leader_clock_timestamp_seconds"
)

// termTimes are the starts or the ends of the replicas' terms, by the database's clock.
func termTimes(edge, window string) string {
	return "last_over_time(plexsphere_background_leader_term_" + edge + "_timestamp_seconds[" + window + "])"
}

// newestStart is when the newest term began.
func newestStart() string {
	return "max by (deployment, election) (" + termTimes("start", fresh.text()) + ")"
}

// withNewest applies the operator to each of the times and the start of the newest term.
func withNewest(times, operator string) string {
	return times + " " + operator + " on (deployment, election) group_left ()\n  " + newestStart()
}

// exporterGap is the length of a gap that the exporter has just seen end.
func exporterGap() string {
	return `leader_lock_last_gap_seconds{lock="background-leader"}
		and leader_lock_last_gap_end_timestamp_seconds{lock="background-leader"} > time() - ` + fresh.seconds()
}

// replicaGap is the time before the newest term in which no replica can have led. It knows the replicas that vanished
// within lookback, so it is only right for gaps that are shorter than that by six scrapes.
func replicaGap(lookback string) string {
	clocks := "last_over_time(" + clock + "[" + lookback + "])"
	return newestStart() + `
		# LAST_LEADER: The last moment before that at which a replica can have led.
		- max by (deployment, election) (` + indent(`
		# An earlier term lasted until its end.
		`+termTimes("end", lookback)+`
		and `+withNewest(termTimes("start", lookback), "<")+`
		# A replica that was not scraped since may have led for $recent after its last scrape.
		or `+recent.seconds()+" + ("+withNewest(clocks, "<")+`)
		# An earlier process of a replica may have led until this one started.
		or last_over_time(plexsphere_background_leader_joined_timestamp_seconds[$recent])`) + `)
		# KNOWN: An earlier term is known, the newest has just begun, and all replicas publish their terms.
		and count by (deployment, election) (` + termTimes("start", lookback) + `) > 1
		and max by (deployment, election) (` + clock + `)
		  - ` + newestStart() + ` < ` + fresh.seconds() + `
		unless on (deployment, election) (last_over_time(plexsphere_background_leader[` + lookback + `])
		  unless ` + clocks + `)
		# UNSCRAPED: A replica still awaits its first scrape since then, as after an outage of Prometheus.
		unless min by (deployment, election) (` + clock + `)
		  < ` + newestStart()
}

// replicaOverlap is how long the newest term has overlapped with an earlier one. Either of them can end first.
func replicaOverlap() string {
	ends := termTimes("end", fresh.text())
	return "# LATE_END: How long after the newest term's start a term has ended, while another one went on.\n" +
		withNewest(ends, "-") + `
		and ` + ends + ` < on (deployment, election) group_left ()
		  max by (deployment, election) (` + ends + `)
		# RECENT: That was not long ago, and every replica was scraped since.
		and (min by (deployment, election) (last_over_time(` + clock + `[$recent]))
		  - on (deployment, election) group_right () ` + ends + `) > 0 < ` + fresh.seconds() + `
		# TWO_TERMS: They are not one term under two labels. Some term began earlier and lasted into the newest.
		and on (deployment, election) (` + withNewest(ends, ">") + `
		  and ` + strings.ReplaceAll(withNewest(termTimes("start", fresh.text()), "<"), "\n", "\n  ") + ")"
}

// episodeAlerts warn of the episodes that were too short to page for certain.
func episodeAlerts() []alert {
	const window formula = "max(10 W, 2 S + 2 L)" // outlasts the waits of Alertmanager
	longest := func(lengths, more string) string {
		return "max_over_time((" + indent("max by (deployment, election) ("+indent(lengths)+`)
			# HANDOVER: A healthy handover is shorter.
			> $seconds(TH)
			# PAGED: A longer episode has paged.
			< `+paged.seconds()+more) + ")[$window:$step])"
	}
	return []alert{
		{
			name:     "BackgroundLeaderGap",
			severity: warning,
			comment:  "The sum was 0 for a while, even between two scrapes. The subquery keeps the longest gap for $window.",
			outline: "(EXPORTER_GAP or ((NEWEST_START - LAST_LEADER) and KNOWN unless UNSCRAPED))\n" +
				"> HANDOVER < PAGED unless PLANNED",
			expr: longest("# EXPORTER_GAP: The length of a gap that the exporter has just seen end.\n"+exporterGap()+`
				# NEWEST_START: When the newest term began, by the replicas. They also see a gap while the database is down.
				or `+replicaGap("$(10 CI + 9 S + 4 T + L + W)"), `
				# PLANNED: The gap can belong to planned downtime.
				unless on (deployment) max_over_time(background_leader_planned_downtime[$(10 CI + 5 S + 2 T):$step]) == 1`),
			window:  window,
			summary: "The background work of $election had no leader for a while.",
			description: "For at least {{ $value | humanizeDuration }}, no replica of $election led. That is the longest " +
				"recent gap, and it has ended. A healthy handover takes at most one check interval.",
		},
		{
			name:     "BackgroundLeaderOverlap",
			severity: warning,
			comment:  "The sum was 2 for a while, even between two scrapes. The subquery keeps the longest overlap for $window.",
			outline:  "(LATE_END and RECENT and TWO_TERMS) > HANDOVER < PAGED",
			expr:     longest(replicaOverlap(), ""),
			window:   window,
			summary:  "The background work of $election had several leaders for a while.",
			description: "For at least {{ $value | humanizeDuration }}, several replicas of $election led at the same time. " +
				"That is the longest recent overlap, and it has ended. Unguarded work may have run twice.",
		},
	}
}

package alerts

const (
	// leads is 1 if a replica claims to lead in its last sample.
	leads = `max by (deployment, election) (last_over_time(plexsphere_background_leader[$recent])) == 1`

	// held is 1 if a session holds the leader lock. It is absent if the exporter does not know.
	held = `max by (deployment, election) (last_over_time(leader_lock_held{lock="background-leader"}[$recent]))`

	// unplanned excludes deployments that are down on purpose, and gives them time to start afterwards. The series may
	// have longer intervals than the replicas, so the subquery looks back for its last sample at each step.
	unplanned = `
		# The deployment is not down on purpose.
		unless on (deployment) max_over_time(background_leader_planned_downtime[$(` + string(handover) + `):$scrape]) == 1`

	// led is 1 if a replica claimed to lead in any recent sample.
	led = `max by (deployment, election) (max_over_time(plexsphere_background_leader[$recent])) == 1`

	// replicas is the number of scraped replicas.
	replicas = `count by (deployment, election) (max by (deployment, election, instance) (plexsphere_background_leader))`

	// claims counts the replicas that claimed to lead in all recent scrapes. In a rolling restart, each new leader may be
	// the next to be replaced. It must not count together with the one before.
	claims = `sum by (deployment, election) (
		  max by (deployment, election, instance) (min_over_time(plexsphere_background_leader[$recent]))
		)`

	// alive ends a condition that the last values of crashed leaders could meet.
	alive = `
		# While leaders keep crashing, a claim can be the last value of a dead replica.
		unless on (deployment, election) background_leader:term_age:seconds < $seconds(` + string(recent) + `)`
)

// leaderAlerts compare the replicas that claim to lead with the lock holder.
func leaderAlerts(p Params) []alert { //nolint:funlen // a table
	return []alert{
		{
			name:     "BackgroundLeaderMissing",
			severity: critical,
			expr:     missing(p),
			window:   handover,
			wait:     handover,
			reason: "A new leader takes over within 5 check intervals. After planned downtime, replicas also have the window " +
				"to start.",
			summary: "No replica leads the background work of $election.",
			description: "{{ if eq $value -2.0 -}}\n" +
				"For at least $wait, $election had no lasting leader. A new one has begun, and the alert ends when it has " +
				"lasted $(" + string(survival) + ").\n" +
				"{{- else if eq $value -1.0 -}}\n" +
				"For at least $wait, no leader of $election has lasted $(" + string(survival) + "). " +
				"The leaders may keep crashing.\n" +
				"{{- else -}}\n" +
				"For at least $wait, no replica of $election has led. Replicas that Prometheus scrapes: {{ $value }}.\n" +
				"{{- end }}$holder$waiting$failure",
		},
		{
			name:     "BackgroundLeaderMultiple",
			severity: critical,
			expr:     claims + " > 1" + alive,
			wait:     overlap,
			reason: "A leader that loses its connection steps down within 2 check intervals. The last value of a replica that " +
				"is gone counts for 2 S + T.",
			summary: "Several replicas lead the background work of $election.",
			description: "For at least $wait, {{ $value }} replicas of $election have claimed to lead at the same time. " +
				"Background work may run twice.$holder",
		},
		{
			name:     "BackgroundLeaderPhantom",
			severity: critical,
			expr:     leads + "\nand\n" + held + " == 0" + alive,
			wait:     overlap,
			reason:   "See BackgroundLeaderMultiple.",
			summary:  "A replica of $election claims to lead without the lock.",
			description: "For at least $wait, {{ $value }} replica of $election has claimed to lead, but no session has held " +
				"the lock. Either a second replica can become leader at any moment, or the exporter watches the wrong database.",
		},
		// A rolling restart can cause one change more than there are replicas. The additional 0.5 allows for the
		// extrapolation of increase(). After a restart of the exporter, its counter counts the current leader again.
		{
			name:     "BackgroundLeaderFlapping",
			severity: warning,
			expr: `
				max by (deployment, election) (
				  increase(leader_lock_terms_total{lock="background-leader"}[$window])
				  -
				  resets(leader_lock_terms_total{lock="background-leader"}[$window])
				)
				>
				1.5 + max_over_time(` + replicas + `[$window:$scrape])`,
			window:  "max(240 CI, 20 S)",
			reason:  "A rolling restart changes the leader about once per replica. More changes have another cause.",
			summary: "The leader of $election changes too often.",
			description: `Within the last $window, {{ $value | printf "%.0f" }} terms have started in $election. A rolling ` +
				"restart causes fewer. Each handover interrupts background work.",
		},
		// The rate times the check interval is the share of failed attempts: a standby makes one per interval.
		{
			name:     "BackgroundLeaderStandbyFailing",
			severity: warning,
			expr: `
				count by (deployment, election) (
				  max by (deployment, election, instance) ` +
				`(rate(plexsphere_background_leader_failed_attempts_total[$window])) * $interval > 0.5
				)
				and
				` + leads,
			window:  "max(60 CI, 20 S)",
			wait:    "max(60 CI, 20 S)",
			reason:  "After an outage of the database, the share of failed attempts falls within the window.",
			summary: "Standby replicas of $election cannot get the leader lock.",
			description: "For at least $wait, most attempts of {{ $value }} replicas of $election to get the leader lock " +
				"have failed. They cannot take over when the leader stops. Their logs say why.",
		},
	}
}

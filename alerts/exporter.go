package alerts

// unlessMissing ends the condition of an alert that would otherwise only repeat BackgroundLeaderMissing.
func unlessMissing(labels string) string {
	return "\n# Without a leader, the page names the reason.\n" +
		"unless on (" + labels + ") background_leader:unled:replicas" + unplanned
}

// exporterAlerts check the session that holds the lock, and the exporter itself.
func exporterAlerts() []alert { //nolint:funlen // a table
	return []alert{
		{
			name:     "BackgroundLeaderHeartbeatStale",
			severity: warning,
			expr: `max by (deployment, election, target, datname) ` +
				`(last_over_time(leader_lock_holder_heartbeat_age_seconds{lock="background-leader"}[$recent])) > $seconds
				# The exporter knows whether this lock has another check interval, or none.
				unless on (deployment, election, target, datname) leader_lock_led{lock="background-leader"} == 1` +
				unlessMissing("deployment, election"),
			window:  "5 CI",
			wait:    lasting,
			reason:  "The server ends the session of a silent leader after 4 check intervals.",
			summary: "The session that holds the leader lock of $election sends no heartbeats.",
			description: "The session that holds the lock in database {{ $labels.datname }} of target {{ $labels.target }}, " +
				"$election, sent its last heartbeat {{ $value | humanizeDuration }} ago. Its heartbeat has been overdue for " +
				"at least $wait. The server should have ended the session.$holder",
		},
		{
			name:     "BackgroundLeaderForeignHolder",
			severity: warning,
			expr: `max by (deployment, election, target, datname) ` +
				`(last_over_time(leader_lock_foreign_holder{lock="background-leader"}[$recent])) == 1` +
				unlessMissing("deployment, election"),
			wait:    lasting,
			reason:  "A new leader replaces the value with the next scrape.",
			summary: "A replica of $election leads, but an unexpected session holds the lock.",
			description: "For at least $wait, {{ $value }} session with an unexpected application_name has held the lock in " +
				"database {{ $labels.datname }} of target {{ $labels.target }}, $election. Either this session belongs to the " +
				"leader, or the exporter watches the wrong database.$holder",
		},
		// Users choose the job name and address of the exporter, so the rule identifies it by its metrics.
		{
			name:     "LeaderExporterDown",
			severity: warning,
			expr: `
				(
				  group by (deployment) (last_over_time(plexsphere_background_leader[$recent]))
				  # Without the replicas' metrics, only the past shows that there should be an exporter.
				  or group by (deployment) (count_over_time(leader_lock_up[6h]))
				)
				unless count by (deployment) (leader_lock_up)` + unlessMissing("deployment"),
			wait:    handover,
			reason:  "A restart of the exporter takes less time.",
			summary: "No exporter reports on $deployment.",
			description: "For at least $wait, Prometheus has not scraped an exporter that watches $deployment. Nothing " +
				"verifies who leads.",
		},
		{
			name:     "LeaderExporterTargetDown",
			severity: warning,
			expr:     "max by (deployment, target) (last_over_time(leader_lock_up[$recent])) == 0" + unlessMissing("deployment"),
			wait:     handover,
			reason:   "A restart of the server takes less time.",
			summary:  "The exporter cannot ask the database of $deployment who leads.",
			description: "For at least $wait, leader_lock_up has been {{ $value }} for target {{ $labels.target }}, " +
				"$deployment. Nothing verifies who leads.$failure",
		},
		{
			name:     "LeaderExporterOnStandby",
			severity: warning,
			expr: "max by (deployment, target) (last_over_time(leader_lock_database_in_recovery[$recent])) == 1" +
				unlessMissing("deployment"),
			wait:    handover,
			reason:  "A promotion to primary takes less time.",
			summary: "The exporter watches a hot standby of $deployment.",
			description: "For at least $wait, leader_lock_database_in_recovery has been {{ $value }} for target " +
				"{{ $labels.target }}, $deployment. A standby does not show the locks of the primary, so nothing verifies who " +
				"leads.",
		},
		// No other alert names this fault, so it also fires while nobody leads.
		{
			name:     "LeaderExporterHistoryNotSaved",
			severity: warning,
			expr: "min by (deployment, instance) " +
				"(last_over_time(leader_exporter_history_last_save_successful[$recent])) == 0",
			wait:    "max(60 CI, 20 S)",
			reason:  "A rollout, in which two exporters share the file, takes less time.",
			summary: "An exporter$owner cannot save its history.",
			description: "For at least $wait, the exporter {{ $labels.instance }}$owner has kept new terms only in memory. " +
				"It loses them when it stops. Its status page and its log have the reason.",
		},
	}
}

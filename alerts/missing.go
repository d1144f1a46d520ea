package alerts

// unled has a value for each election that should have a leader, but has none: the number of scraped replicas. A
// handover counts as led if it is shorter than [recent].
const unled = `
	(
	  # Replicas are scraped. The value is their number.
	  count by (deployment, election) (
	    count by (deployment, election, instance) (last_over_time(plexsphere_background_leader[$recent]))
	  )
	  or (
	    # All replicas of the deployment have vanished. "0 *" makes their number 0.
	    0 * count by (deployment, election) (count_over_time(plexsphere_background_leader[6h]))
	    unless on (deployment) last_over_time(plexsphere_background_leader[$recent])
	  )
	  or (
	    # Only the exporter is scraped, and it sees no leader. Older exporters only say whether the lock is held.
	    0 * max by (deployment, election) (last_over_time(leader_lock_terms_total{lock="background-leader"}[$recent]))
	    unless max by (deployment, election) (
	      max_over_time(leader_lock_led{lock="background-leader"}[$recent])
	      or max_over_time(leader_lock_held{lock="background-leader"}[$recent])
	    ) == 1
	  )
	)
	# No replica has claimed to lead in a recent scrape.
	unless ` + led

// missing returns the expression of BackgroundLeaderMissing. It repeats [unled], because a recorded series that ends
// while Prometheus restarts stays for five minutes.
func missing(p Params) string {
	stays := `
	or (
	  # The alert stays until a leader survives.
	  0 * (background_leader:term_age:seconds < $seconds(` + string(survival) + `)) - 2
	  and on (deployment, election) ALERTS{alertname="BackgroundLeaderMissing",alertstate="firing"}
	)`
	if p.Format == FormatGrafana { // it has no series ALERTS
		stays = ""
	}
	return "max by (deployment, election) (" + indent("\n("+indent(unled)+`
	)
	# Leaders keep crashing. The values -1 and -2 select the description.
	or (0 * background_leader:crashing:terms - 1)`+stays) + "\n)" + unplanned
}

// leaderRecords tell whether there is a leader, and whether it lasts.
func leaderRecords() []record { //nolint:funlen // a table
	const unstable, counted = "$(max(48 CI, 8 S))", "$(max(96 CI, 16 S))"
	const start = `plexsphere_background_leader_term_start_timestamp_seconds{ago="0"}`
	return []record{
		{
			name: "background_leader:unled:replicas", expr: unled,
			comment: "Present while an election has no leader. Warnings that would only repeat the page use it.",
		},
		{
			name:    "background_leader:term_age:seconds",
			comment: "For how long the leader has led.",
			expr: `
				max by (deployment, election) (
				  (
				    # The replica that leads says it.
				    last_over_time(plexsphere_background_leader_term_end_timestamp_seconds{ago="0"}[$recent])
				    - last_over_time(plexsphere_background_leader_term_start_timestamp_seconds{ago="0"}[$recent])
				    and ignoring (ago) max_over_time(plexsphere_background_leader[$recent]) == 1
				  )
				  # The exporter says it.
				  or max_over_time(leader_lock_term_age_seconds{lock="background-leader"}[$recent])
				  or 0 * (
				    # A term has begun that no scrape of the exporter has met.
				    (
				      changes(leader_lock_terms_total{lock="background-leader"}[$(4 S + T)]) > 0
				      or (
				        max_over_time(plexsphere_background_leader[$recent]) == 1
				        unless plexsphere_background_leader offset $recent == 1
				      )
				    )
				    and on (deployment, election) leader_lock_led{lock="background-leader"}
				  )
				)`,
		},
		{
			name:    "background_leader:crashing:terms",
			comment: "Present while leaders keep crashing. The value is the number of recent terms.",
			expr: `
				(
				  # More terms have begun than a rolling restart explains.
				  max by (deployment, election) (
				    (
				      increase(leader_lock_terms_total{lock="background-leader"}[` + counted + `])
				      - resets(leader_lock_terms_total{lock="background-leader"}[` + counted + `])
				    )
				    or sum by (deployment, election) (max by (deployment, election, instance) (
				      # A new series is one term more.
				      (
				        changes(` + start + `[` + counted + `]) + 1
				        unless ` + start + ` offset ` + counted + `
				      )
				      or changes(` + start + `[` + counted + `])
				    ))
				  )
				  > 1.5 + (
				    max_over_time(` + replicas + `[` + counted + `:$scrape])
				    # Without the replicas' metrics, each holder counts as one replica, up to ten.
				    or clamp_max(count by (deployment, election) (count by (deployment, election, application_name, client_addr) (
				      count_over_time(leader_lock_holder_info{lock="background-leader"}[` + counted + `])
				    )), 10)
				  )
				)
				# No leader has survived.
				and on (deployment, election)
				  max_over_time(background_leader:term_age:seconds[` + unstable + `]) < $seconds(` + string(survival) + `)
				# A process that leads again has not crashed.
				unless on (deployment, election)
				  changes(plexsphere_background_leader_term_start_timestamp_seconds{ago="1"}[` + unstable + `]) > 0`,
		},
	}
}

// exactlyOne is the expression of [objective].
const exactlyOne = `
		(
		  (
		    # 1 if a replica has claimed to lead in a recent scrape.
		    ` + led + `
		    # Only lasting claims can be one too many: the last value of a replica that is gone stays for a while.
		    unless sum by (deployment, election) (max by (deployment, election, instance) (
		      min_over_time(plexsphere_background_leader[$recent]) * (plexsphere_background_leader offset $recent)
		    )) > 1
		  )
		  # Otherwise 0, if there should be a leader.
		  or 0 * max by (deployment, election) (
		    last_over_time(plexsphere_background_leader[$recent]) or background_leader:unled:replicas
		  )
		)` + unplanned

// objective returns a recording rule for the share of scrapes with exactly one leader.
func objective(p Params) rule {
	return rule{
		Record: "background_leader:exactly_one:bool", Expr: alert{expr: exactlyOne}.query(p),
		comment: "1 while exactly one replica leads, else 0. It misses gaps and overlaps of less than 2 S + T.",
	}
}

package alerts

import (
	"fmt"
	"strings"
)

const (
	// noticed is a window in which an evaluation sees each end of a pass, even if a scrape fails.
	noticed = "4 S + E"

	// grace is how late work may be before an alert begins to wait.
	grace = "max(120 CI, 40 S)"

	// stall is how long a pass may exceed its time limit, or run without one.
	stall = "max(180 CI, 60 S)"

	// overdue has a value for each loop whose grace period is over.
	overdue = "background_leader:loop_late:seconds > $seconds(" + grace + ")"

	// paused has a value for each deployment that cannot work. That is planned, or BackgroundLeaderMissing reports it.
	paused = `(
		  background_leader:unled:replicas or background_leader:crashing:terms
		  or max_over_time(background_leader_planned_downtime[$(` + string(handover) + `):$scrape]) == 1
		)`

	// tickers is the period of each Ticker.
	tickers = "max by (deployment, loop) (last_over_time(plexsphere_background_loop_interval_seconds[$recent]))"

	// jobs has a value for each scheduled job.
	jobs = "max by (deployment, loop) (last_over_time(plexsphere_background_loop_missed_total[$recent]))"

	// dueTimes is what each replica says about each of its loops.
	dueTimes = "last_over_time(plexsphere_background_loop_due_timestamp_seconds[$recent])"

	// notStandby drops the series of replicas that lead no election.
	notStandby = `
		unless on (deployment, instance)
		  max by (deployment, instance) (last_over_time(plexsphere_background_leader[$recent])) == 0`
)

// loopRecords tell which work is late, and why.
func loopRecords(p Params) []record {
	return append([]record{
		{
			name: "background_leader:loop_waiting_since:timestamp", expr: waitingSince(p),
			comment: "Since when a Ticker has had no success on any replica. No process knows this.",
		},
		{
			name:    "background_leader:loop_late:seconds",
			comment: "Present while work is due and a replica leads: for how long it has been due.",
			expr: "time() - " + pick("min",
				"# The leader says it.\n"+dueTimes+notStandby,
				`# A handover delays a Ticker by up to one period. Up to an hour of that is tolerated.
				background_leader:loop_waiting_since:timestamp
				+ on (deployment, loop) `+tickers+`
				+ clamp_max(`+tickers+", 3600)",
			) + " > 0\nunless on (deployment) " + paused,
		},
		lastTime(p, "background_leader:loop_failure:timestamp", "When the rules last saw a failed pass.",
			"deployment, loop", passes(failed, "$("+noticed+")")+" > 0", "plexsphere_background_loop_running"),
		{
			name:    "background_leader:loop_unrepaired:timestamp",
			comment: "Present if a Ticker has failed since its last success, or a job since its due time.",
			expr: `
				background_leader:loop_failure:timestamp > on (deployment, loop) (
				  background_leader:loop_waiting_since:timestamp + $seconds(` + noticed + `)
				  or on (deployment, loop) max by (deployment, loop) (` + dueTimes + `)
				)`,
		},
	}, timeLimitRecords(p)...)
}

// timeLimitRecords compare the age of a pass with the Timeout of its loop.
func timeLimitRecords(p Params) []record {
	const labels, timeout = "deployment, instance, loop", "plexsphere_background_loop_timeout_seconds"
	const limits = "max by (" + labels + ") (last_over_time(" + timeout + "[$recent]))"
	const betweenPasses = limits + `
		unless on (` + labels + `) (
		  max by (` + labels + `) (increase(plexsphere_background_loop_ticks_total[$(` + noticed + `)])) == 0
		  and on (` + labels + `)
		    last_over_time(plexsphere_background_loop_running[$recent] offset $(` + noticed + `)) == 1
		)`
	return []record{
		lastTime(p, "background_leader:loop_pass_start:timestamp",
			"For a loop with a time limit: its pass, if one runs, began before this time.", labels, betweenPasses, timeout),
		{
			name:    "background_leader:loop_within_limit:seconds",
			comment: "Present while a loop has a time limit, and no pass has exceeded it.",
			expr:    "time() - background_leader:loop_pass_start:timestamp\n< on (" + labels + ") " + limits,
		},
	}
}

// lastTime records when the event last had a value, for as long as the metric exists. The rule reads its own result, so
// it looks back only far enough for a restart of Prometheus. Grafana has to search the past instead.
func lastTime(p Params, name, comment, labels, event, metric string) record {
	now := "time() + 0 * (" + indent("\n"+event) + "\n)"
	if p.Format == FormatGrafana {
		return record{name: name, expr: "max_over_time((" + now + ")[25h:$(3 S)])"}
	}
	return record{name: name, comment: comment, expr: fmt.Sprintf(`%s
		or max by (%[2]s) (last_over_time(%[3]s[1h]))
		  and on (%[2]s) last_over_time(%[4]s[$recent])`, now, labels, name, metric)}
}

// waitingSince returns the time of each Ticker's last success. Without one, it is when the Ticker was first seen.
func waitingSince(p Params) string {
	const (
		self    = "background_leader:loop_waiting_since:timestamp"
		success = "plexsphere_background_loop_last_success_timestamp_seconds"
	)
	if p.Format == FormatGrafana {
		return pick("max",
			"last_over_time("+success+"[2d])",
			"min_over_time((time() + 0 * "+tickers+")[2d:5m])",
			"0 * "+tickers+` + on (deployment) group_left ()
			max by (deployment) (max_over_time((time() * (background_leader_planned_downtime == 1))[2d:5m]))`,
		) + " and " + tickers
	}
	return pick("max",
		"last_over_time("+success+"[$("+noticed+")])",
		`# The rule remembers its result. It starts anew after an hour without one.
		last_over_time(`+self+`[1h])
		or on (deployment, loop) time() + 0 * `+tickers,
		`# Time without a leader does not count.
		last_over_time(`+self+`[1h]) + $seconds(E)
		and on (deployment) `+paused,
		`# A tick may have succeeded while Prometheus was down, on a replica that is gone.
		last_over_time(plexsphere_background_loop_due_timestamp_seconds[1h]) < time()
		unless on (deployment, loop) last_over_time(`+self+"[$("+string(fresh)+")])",
	) + `
		# Forget a Ticker that was removed.
		and on (deployment, loop) (` + indent("\n"+tickers+`
		or last_over_time(`+self+"[1h]) and on (deployment) "+paused) + "\n)"
}

// pick returns the min or max of the expressions for each loop. A label keeps "or" from dropping any of them.
func pick(aggregation string, exprs ...string) string {
	parts := make([]string, len(exprs))
	for i, expr := range exprs {
		parts[i] = fmt.Sprintf("label_replace(%s,\n  \"reason\", \"%d\", \"\", \"\"\n)", indent("\n"+expr), i+1)
	}
	return aggregation + " by (deployment, loop) (" + indent("\n"+strings.Join(parts, " or ")) + "\n)"
}

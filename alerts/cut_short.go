package alerts

// cutShortRecords find work whose passes neither end nor stall, because restarts or handovers keep interrupting them.
// One interruption is no fault, so the work gets the time for two passes.
func cutShortRecords() []record {
	return []record{
		{
			name:    "background_leader:loop_trying_since:timestamp",
			comment: "Since when work has been late while a replica leads, without a success or an alert that it hangs.",
			expr: `
				max by (deployment, loop) (
				  last_over_time(background_leader:loop_trying_since:timestamp[$(` + string(fresh) + `)])
				)
				  and on (deployment, loop) background_leader:loop_late:seconds
				  unless on (deployment, loop) ` + passes(succeeded, "$("+noticed+")") + ` > 0
				  unless on (deployment, loop) ALERTS{alertname="BackgroundLoopStalled",alertstate="firing"}
				or time() + 0 * max by (deployment, loop) (background_leader:loop_late:seconds)`,
		},
		{
			name:    "background_leader:loop_cut_short:seconds",
			comment: "Present if that has lasted twice as long as a pass needs to count as stalled.",
			expr: `
				time() - max by (deployment, loop) (background_leader:loop_trying_since:timestamp)
				> 2 * $seconds(` + stall + `) + 2 * (
				  max by (deployment, loop) (last_over_time(plexsphere_background_loop_timeout_seconds[$recent]))
				  or 0 * max by (deployment, loop) (background_leader:loop_late:seconds)
				)`,
		},
	}
}

// promisingPass has a value for each loop that runs a pass, unless its passes keep being cut short. Grafana cannot tell
// that, because its rules do not remember their results.
func promisingPass(p Params) string {
	const running = "last_over_time(plexsphere_background_loop_running[$recent]) == 1"
	if p.Format == FormatGrafana {
		return running
	}
	return "(" + indent("\n"+running+"\nunless on (deployment, loop) background_leader:loop_cut_short:seconds") + "\n)"
}

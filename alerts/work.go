package alerts

import "fmt"

// Matchers for the result of a pass.
const failed, succeeded = `result=~"error|panic"`, `result="ok"`

// passes returns a query for the number of passes of each loop with this result. It sums over the replicas, because the
// leader may change.
func passes(result, window string) string {
	return fmt.Sprintf("sum by (deployment, loop) (max by (deployment, instance, loop, result) "+
		"(increase(plexsphere_background_loop_ticks_total{%s}[%s])))", result, window)
}

// workAlerts check the background loops and workers.
func workAlerts(p Params) []alert { //nolint:funlen // a table
	return []alert{
		// The comparisons over six hours are for loops that run only every hour or two. The window contains at most one of
		// their passes.
		{
			name:     "BackgroundLoopFailing",
			severity: warning,
			expr: "(" + indent("\n"+passes(failed, "$window")+"\n>\n"+passes(succeeded, "$window")+
				"\nor\n"+passes(failed, "6h")+" > 1.5\nand\n"+passes(succeeded, "6h")+" == 0") + `
				)
				# A scheduled job retries at once, so the number of its failures says little.
				unless ` + jobs + `
				# Work is overdue because it has failed.
				or ` + passes(failed, "6h") + `
				  and on (deployment, loop) ` + overdue + `
				  and on (deployment, loop) background_leader:loop_unrepaired:timestamp`,
			window:  "max(60 CI, 20 S)",
			wait:    "max(60 CI, 20 S)",
			reason:  "A single failed pass is outside the window before the alert fires, unless it leaves work overdue.",
			summary: "The background loop {{ $labels.loop }} of $deployment fails.",
			description: "For at least $wait, more passes of the loop {{ $labels.loop }} of $deployment have failed than " +
				`succeeded. Recently failed passes: {{ $value | printf "%.0f" }}.`,
		},
		{
			name:     "BackgroundLoopOverdue",
			severity: warning,
			expr: `
				max by (deployment, loop) (` + overdue + `)
				# BackgroundLoopStalled reports a pass that does not end.
				unless on (deployment, loop) ` + promisingPass(p) + `
				# BackgroundLoopFailing reports one that has failed.
				unless on (deployment, loop) background_leader:loop_unrepaired:timestamp
				# BackgroundWorkerExhausted reports a worker with the name of the loop.
				unless on (deployment, loop)
				  label_replace(last_over_time(plexsphere_worker_exhausted[$recent]) == 1, "loop", "$1", "worker", "(.*)")`,
			window:  grace,
			wait:    "max(60 CI, 20 S)",
			reason:  "The window is the grace period. After it, a new leader still has time to start the work.",
			summary: "The background loop {{ $labels.loop }} of $deployment is overdue.",
			description: "For at least $wait, the loop {{ $labels.loop }} of $deployment has been overdue. A replica " +
				"leads, but no pass starts, or each is cut short.",
		},
		// The second half excludes self-paced loops, which always run and have no ticks.
		{
			name:     "BackgroundLoopStalled",
			severity: warning,
			expr: `
				max by (deployment, instance, loop) (last_over_time(plexsphere_background_loop_running[$recent])) == 1
				and
				max by (deployment, instance, loop) (increase(plexsphere_background_loop_ticks_total[$window])) == 0
				unless on (deployment, instance, loop) background_leader:loop_within_limit:seconds`,
			window:  noticed,
			wait:    stall,
			reason:  "A healthy pass takes less time. If the loop has a Timeout, the wait begins after it.",
			summary: "A pass of the background loop {{ $labels.loop }} of $deployment hangs.",
			description: "For at least $wait, {{ $value }} pass of the loop {{ $labels.loop }} has been running on " +
				"{{ $labels.instance }}, $deployment, and no pass has ended.",
		},
		// A worker that needs half a minute to fail never uses up the default budget. The alert names no replica,
		// because the leader may change.
		{
			name:     "BackgroundWorkerFailing",
			severity: warning,
			expr: `
				max by (deployment, worker) (increase(plexsphere_worker_restarts_total[$window])) > 0
				unless on (deployment, worker) last_over_time(plexsphere_worker_exhausted[$recent]) == 1`,
			window:  "max(60 CI, 20 S)",
			wait:    stall,
			reason:  "A worker that fails at once is exhausted sooner.",
			summary: "The worker {{ $labels.worker }} of $deployment keeps failing.",
			description: "For at least $wait, the worker {{ $labels.worker }} of $deployment has not run for $window " +
				"without a failure.",
		},
		{
			name:     "BackgroundWorkerExhausted",
			severity: warning,
			expr:     `max by (deployment, instance, worker) (last_over_time(plexsphere_worker_exhausted[$recent])) == 1`,
			wait:     lasting,
			reason:   "The last value of a replica that is gone counts for 2 S + T.",
			summary:  "The worker {{ $labels.worker }} of $deployment has used up its restarts.",
			description: "For at least $wait, plexsphere_worker_exhausted has been {{ $value }} for the worker " +
				"{{ $labels.worker }} on {{ $labels.instance }}, $deployment. Unless the service sets RetryExhausted, " +
				"the worker stays down until you restart its process.",
		},
	}
}

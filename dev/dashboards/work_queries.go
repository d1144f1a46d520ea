package dashboards

import "fmt"

// ticks applies a function to the passes with these results, by replica, loop and result.
func ticks(function, window, results string) string {
	return fmt.Sprintf("max by (deployment, instance, loop, result) (%s(%s[%s]))",
		function, selectorWith("plexsphere_background_loop_ticks_total", fmt.Sprintf("result=~%q", results)), window)
}

// passRate is the number of passes per minute by result.
func passRate() string {
	return fmt.Sprintf("60 * sum by (deployment, result) (%s)", ticks("rate", "$__rate_interval", ".+"))
}

// passesInRange is the number of passes of each loop with these results.
func passesInRange(results string) string {
	return fmt.Sprintf("round(sum by (loop) (%s))", ticks("increase", "$__range", results))
}

// passDuration is a quantile of the duration of the passes. It is NaN if there was none.
func passDuration(quantile string) string {
	return fmt.Sprintf("histogram_quantile(%s, sum by (loop, le) ("+
		"max by (deployment, instance, loop, le) (increase(%s[$__range]))))",
		quantile, selector("plexsphere_background_loop_tick_duration_seconds_bucket"))
}

// lastSuccess is the time since the last successful pass of each loop. It is absent if there was none.
func lastSuccess() string {
	return fmt.Sprintf("time() - max by (loop) (%s)",
		selector("plexsphere_background_loop_last_success_timestamp_seconds"))
}

func isRunning() string {
	return fmt.Sprintf("max by (deployment, instance, loop) (%s)", selector("plexsphere_background_loop_running"))
}

// runningPasses is the number of replicas on which each loop runs a pass.
func runningPasses() string {
	return fmt.Sprintf("sum by (loop) (%s)", isRunning())
}

// leads is 1 for each replica that claims to lead an election, else 0.
func leads() string {
	return fmt.Sprintf("max by (deployment, instance) (%s)", selector("plexsphere_background_leader"))
}

// runningPassesWhere is the number of running passes on the replicas for which the factor is 1. Both metrics come from
// the same scrape.
func runningPassesWhere(factor string) string {
	return fmt.Sprintf("sum by (deployment) (%s * on (deployment, instance) group_left () (%s))", isRunning(), factor)
}

// perWorker aggregates a metric of the workers over all replicas.
func perWorker(aggregation, metric string) string {
	return fmt.Sprintf("%s by (worker) (max by (deployment, instance, worker) (%s))", aggregation, selector(metric))
}

// perWorkerInRange is the increase of a worker counter in the time range.
func perWorkerInRange(metric string) string {
	return fmt.Sprintf("round(sum by (worker) (max by (deployment, instance, worker) (increase(%s[$__range]))))",
		selector(metric))
}

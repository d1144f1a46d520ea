package alerts

import "fmt"

// clockOffset is how far the database's clock is ahead of that of Prometheus, according to each replica.
const clockOffset = "plexsphere_background_leader_clock_timestamp_seconds" +
	" - timestamp(plexsphere_background_leader_clock_timestamp_seconds)"

// termRecords put the terms of all replicas in order. Their values come from the database's clock.
//
// Sort the starts of all terms, and their ends. The latest end belongs to the current leader. So the last handover lies
// between the second latest end and the latest start, and the one before between the next two. If the end comes after
// the start, two terms overlapped. Otherwise there was a gap, provided that no term is missing.
func termRecords() []record {
	return append(append(handoverRecords(1), handoverRecords(2)...), record{
		name:    "background_leader:terms_known_since:timestamp",
		comment: "Since this time, no replica can have led without Prometheus knowing its term.",
		expr: `
			max by (deployment, election) (
			  # A replica forgets its terms when it restarts.
			  last_over_time(plexsphere_background_leader_joined_timestamp_seconds[$recent])
			  # A replica that has vanished may have led after its last scrape.
			  or last_over_time(plexsphere_background_leader_clock_timestamp_seconds[1h]) + $seconds(` + string(recent) + `)
			  # This rule looks back one hour.
			  or max by (deployment, election) (plexsphere_background_leader_clock_timestamp_seconds) - 3600
			)
			# All replicas publish their terms.
			unless on (deployment, election) (
			  count_over_time(plexsphere_background_leader[1h])
			  unless count_over_time(plexsphere_background_leader_clock_timestamp_seconds[1h])
			    >= count_over_time(plexsphere_background_leader[1h])
			)`,
	}, record{
		name:    "background_leader:terms_known_until:timestamp",
		comment: "Every replica was scraped at this time or later.",
		expr: `
			min by (deployment, election) (last_over_time(plexsphere_background_leader_clock_timestamp_seconds[$recent]))
			# The replicas agree on the database's clock. A failover can change it.
			unless (
			  max by (deployment, election) (
			    ` + clockOffset + `
			  )
			  - min by (deployment, election) (
			    ` + clockOffset + `
			  )
			) > $interval`,
	})
}

// handoverRecords return both times of the last handover, or of the one before if n is 2.
func handoverRecords(n int) []record {
	const terms = `max by (deployment, election, instance, ago) (
		  last_over_time(plexsphere_background_leader_term_%s_timestamp_seconds[$(` + string(fresh) + `)])
		)`
	const latest = "min by (deployment, election) (topk by (deployment, election) (%d, " + terms + "))"
	labels := map[string]string{"handover": fmt.Sprint(n)}
	which := map[int]string{1: "The last handover", 2: "The handover before"}[n]
	return []record{
		{
			"background_leader:successor_start:timestamp", labels, which + ": when the new term began.",
			fmt.Sprintf(latest, n, "start"),
		},
		{
			"background_leader:predecessor_end:timestamp", labels, which + ": when the old term ended.",
			fmt.Sprintf(latest+"\nand count by (deployment, election) ("+terms+") > %d", n+1, "end", "end", n),
		},
	}
}

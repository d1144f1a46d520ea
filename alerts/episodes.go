package alerts

import "slices"

// An episode is a gap or an overlap that has ended, and that lasted longer than a healthy handover. The exporter and
// the replicas are its witnesses. One that does not end pages instead.

const (
	episode        = "background_leader:episode:seconds"
	episodeEnd     = "background_leader:episode_end:timestamp"
	earlierEnd     = "background_leader:earlier_episode_end:timestamp"
	successorStart = "background_leader:successor_start:timestamp"
	predecessorEnd = "background_leader:predecessor_end:timestamp"
)

// episodeRecords measure the episodes, count them, and select those that need a warning.
func episodeRecords(p Params) []record {
	return slices.Concat(witnessRecords(), countRecords(), warningRecords(p))
}

func seenBy(witness, kind string) map[string]string {
	return map[string]string{"witness": witness, "kind": kind}
}

// witnessRecords have the length of each episode, for the time [fresh] after its end.
func witnessRecords() []record {
	const seconds = "$seconds(" + string(fresh) + ")"
	between := func(from, to string) string {
		return "(" + to + " - " + from + ` > $handover)
			# It has just ended, and every replica was scraped since.
			and (
			  background_leader:terms_known_until:timestamp
			  - ignoring (handover) group_right () ` + to + `
			) > 0 < ` + seconds
	}
	return []record{
		{episode, seenBy("exporter", "gap"), "The length of a gap that has just ended, as the exporter saw it.", `
			max by (deployment, election) (
			  last_over_time(leader_lock_last_gap_seconds{lock="background-leader"}[$recent]) > $handover
			  and last_over_time(leader_lock_last_gap_end_timestamp_seconds{lock="background-leader"}[$recent])
			    > time() - ` + seconds + `
			)`},
		{
			episode, seenBy("replicas", "gap"), "The same, as the replicas saw it. They see it while the database is down too.",
			between(predecessorEnd, successorStart) + `
			# No term is missing in between.
			and ` + predecessorEnd + `
			  > ignoring (handover) group_left () background_leader:terms_known_since:timestamp`,
		},
		{
			episode, seenBy("replicas", "overlap"), "The length of an overlap that has just ended.",
			between(successorStart, predecessorEnd) + `
			# Two terms with the same start are one term whose label instance has changed.
			unless ignoring (handover) (
			  ` + successorStart + `{handover="1"}
			  == ignoring (handover) ` + successorStart + `{handover="2"}
			)`,
		},
	}
}

// countRecords have one sample for each episode, for the dashboards. Ends within one check interval belong to the same
// episode.
func countRecords() []record {
	isNew := func(labels string) string {
		return `
		  unless ` + episodeEnd + ` < on (` + labels + `) group_left ()
		    max by (` + labels + `) (` + earlierEnd + `) + $interval`
	}
	return []record{
		{
			earlierEnd, nil, "What the next rule recorded in earlier evaluations.",
			"max_over_time(" + episodeEnd + "[$(" + string(remembered) + ")])",
		},
		{episodeEnd, nil, "When each of these episodes ended, by the clock of Prometheus.", `
			(
			  # "0 *" keeps only the labels of the episode.
			  0 * ` + episode + `{witness="exporter"} + on (deployment, election) group_left ()
			  max by (deployment, election) (
			    leader_lock_last_gap_end_timestamp_seconds{lock="background-leader"}
			    and leader_lock_last_gap_seconds{lock="background-leader"} > $handover
			  )
			)
			or (
			  0 * ` + episode + `{witness="replicas"} + on (deployment, election, handover) group_left () (
			    # The later of both times.
			    ` + successorStart + ` > ` + predecessorEnd + `
			    or ` + predecessorEnd + `
			  )
			  - on (deployment, election) group_left () min by (deployment, election) (
			    ` + clockOffset + `
			  )
			)`},
		{"background_leader:new_episode:seconds", nil, "For the dashboards: one sample per episode and witness.", `
			sum by (deployment, election, kind, witness) (
			  ` + episode + ` and ` + episodeEnd + isNew("deployment, election, kind, witness") + `
			)`},
		{"background_leader:new_episodes:count", nil, "For the dashboards: episodes that no witness has reported before.", `
			max by (deployment, election, kind) (count by (deployment, election, kind, witness) (
			  ` + episodeEnd + isNew("deployment, election, kind") + `
			))`},
	}
}

package alerts

import (
	"fmt"
	"hash/crc32"
	"regexp"
	"strings"
)

// record is a recording rule. Its expression has the placeholders of an [alert]. No alert may read it.
type record struct {
	name, comment, expr string
}

const objective = "background_leader:exactly_one:bool"

// records returns the recording rules. Their names must differ from those in deploy/prometheus/deprecated.rules.yaml.
//
// The series of episodes return to 0 after each one. So resets() counts episodes and increase() adds their lengths.
// They are rounded, because a replica corrects its times by milliseconds when it meets another server.
func records() []record {
	orZero := func(length, limit string) string {
		return "round(max by (deployment, election) (" + indent(length) + ") > $seconds(1.1 CI)" + limit +
			", 0.1)\nor 0 * max by (deployment, election) (" + clock + ")"
	}
	return []record{
		{
			objective, "1 while exactly one replica leads, else 0. It misses gaps and overlaps of less than $recent.", `
			(
			  group by (deployment, election) (max_over_time(plexsphere_background_leader[$recent]) >= 1)
			  unless ` + strings.ReplaceAll(lastingClaims(), "\n", "\n  ") + ` > 1
			  or 0 * max by (deployment, election) (
			    last_over_time(plexsphere_background_leader[$recent])
			    or ` + electionIsMissing + `
			  )
			)
			unless on (deployment) max_over_time(background_leader_planned_downtime[` + takeover.text() + `:$step]) == 1`,
		},
		{
			"background_leader:recent_gap:seconds",
			"The length of a gap of up to 45 minutes that the replicas have just seen end, else 0. See BackgroundLeaderGap.",
			withoutComments(orZero(replicaGap("1h"), " < 2700")),
		},
		{
			"background_leader:recent_overlap:seconds", "The same for an overlap. See BackgroundLeaderOverlap.",
			withoutComments(orZero(replicaOverlap(), "")),
		},
		{
			"background_leader:recent_gap:bool", "1 if the exporter or the replicas have just seen a gap end, else 0.", `
			max by (deployment, election) (
			  background_leader:recent_gap:seconds > bool 0
			  or (last_over_time(leader_lock_last_gap_seconds{lock="background-leader"}[$recent]) > bool $seconds(1.1 CI))
			    * (last_over_time(leader_lock_last_gap_end_timestamp_seconds{lock="background-leader"}[$recent]) ` +
				`> bool time() - ` + fresh.seconds() + `)
			)`,
		},
	}
}

var commentLine = regexp.MustCompile(`(?m)^\s*#.*\n`)

func withoutComments(expr string) string { return commentLine.ReplaceAllString(expr, "") }

// rule returns the recording rule. Prometheus can run several files that each cover some of the metrics, so such a file
// labels its series. The objective has no such label, because users' queries read it.
func (r record) rule(p Params, fill func(string) string) rule {
	out := rule{Record: r.name, Expr: alert{expr: r.expr}.query(p, fill), comment: alert{}.expand(p, fill, r.comment)}
	if r.name != objective && (p.Selector != "" || p.Lock != defaultLock) {
		id := fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(p.Lock+"\n"+p.Selector)))
		out.Labels = map[string]string{p.ownLabel("rule_set"): id}
	}
	return out
}

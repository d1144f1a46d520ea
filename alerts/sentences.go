package alerts

import (
	"fmt"
	"slices"
	"strings"
)

// The texts of an alert can contain these sentences, which say more about the cause. Prometheus fills them in with a
// query when it evaluates the rule. Their values are not labels of the alert: with each new holder, another alert would
// begin to wait.

// holderSentence names the session that has the lock, or says that the lock is free.
func holderSentence(a alert, p Params) string {
	labels := p.electionLabels()
	if strings.Contains(a.expr, "target, datname") {
		labels = append(labels, "target", "datname")
	}
	return withResult(p, holderQuery(p, labels), labels, holderText)
}

func holderQuery(p Params, labels []string) string {
	return lockSeries(p, "leader_lock_holder_info", labels) + " or " + lockSeries(p, "leader_lock_held", labels) + " == 0"
}

const holderText = "{{ if value . }} The lock is held by " +
	"{{ or (label `application_name` .) `a session without a name` }}" +
	"{{ with label `usename` . }}, user {{ . }}{{ end }}" +
	"{{ with label `client_addr` . }}, from {{ . }}{{ end }}.{{ else }} The lock is free.{{ end }}"

// databaseSentences names up to ten databases that have lost their leader, each with the state of its lock. If there is
// none, or the exporter watches only one database, it is the [holderSentence].
func databaseSentences(a alert, p Params, fill func(string) string) string {
	if p.Format == FormatGrafana {
		return ""
	}
	labels := p.electionLabels()
	// The selectors admit only the alert's election, so the query need not match by its labels.
	lost := strings.Join(strings.Fields(withoutComments(lostLeader)), " ") +
		" and on () count(group by (datname) (last_over_time(" + terms + "[$recent]))) > 1"
	lost = strings.NewReplacer("deployment, election, ", "", "deployment, ", "", "$recent", fill(recent.text())).
		Replace(lost)
	lost = scraped.ReplaceAllStringFunc(lost, func(s string) string {
		if name, _, isOfLock := strings.Cut(s, "{"); isOfLock {
			return lockSeries(p, name, labels)
		}
		return series(p, s, nil, p.GroupBy)
	})
	holder := printf(holderQuery(p, append(labels, "datname")), labels) + " (label `datname` .)"
	return "\n{{- with " + printf(lost, labels) + " | query | sortByLabel `datname` }}" +
		"\n  {{- range $i, $_ := . }}{{ if lt $i 10 }} Database {{ label `datname` . }} has lost its leader." +
		"\n    {{- with " + holder + " | query }}\n      {{- with first . }}" + holderText + "{{ end }}{{ end }}" +
		"\n  {{- else if eq $i 10 }} More databases have lost theirs.{{ end }}{{ end }}" +
		"\n{{- else }}" + holderSentence(a, p) + "{{ end }}"
}

// waitingSentence names the replica that waits for a transaction of an earlier leader.
func waitingSentence(p Params) string {
	labels := p.electionLabels()
	return withResult(p, series(p, "plexsphere_background_leader_waiting", nil, labels)+" == 1", labels,
		" {{ label `instance` . }} has the lock, but waits for a transaction of an earlier leader.")
}

// failureSentence says why the exporter cannot ask the database.
func failureSentence(a alert, p Params) string {
	labels := slices.Clone(p.GroupBy)
	if strings.Contains(a.expr, "deployment, target") {
		labels = append(labels, "target")
	}
	failures := series(p, "leader_exporter_poll_failures_total", nil, labels)
	up := series(p, "leader_lock_up", nil, labels)
	return withResult(p, "topk(1, increase("+failures+"[5m]) > 0 and on (target) "+up+" == 0)", labels,
		" The exporter cannot ask the database (reason: {{ label `reason` . }}).")
}

// lockSeries is [series] for a metric of the lock.
func lockSeries(p Params, name string, labels []string) string {
	return series(p, name, []string{fmt.Sprintf("lock=%q", p.Lock)}, labels)
}

// series returns a selector with the matchers, the Params.Selector, and a matcher for each label of the alert. The
// result is a format for printf: %[1]q is the value of the first label.
func series(p Params, name string, matchers, labels []string) string {
	if p.Selector != "" {
		matchers = append(matchers, p.Selector)
	}
	for i, matcher := range matchers {
		matchers[i] = strings.NewReplacer("%", "%%", "`", `\x60`).Replace(matcher)
	}
	for i, label := range labels {
		matchers = append(matchers, fmt.Sprintf("%s=%%[%d]q", label, i+1))
	}
	return name + "{" + strings.Join(matchers, ",") + "}"
}

// withResult returns a template that runs the query and prints the text for the first result, if there is one.
// Grafana's templates cannot run queries.
func withResult(p Params, query string, labels []string, text string) string {
	if p.Format == FormatGrafana {
		return ""
	}
	return "\n{{- with " + printf(query, labels) + " | query }}\n  {{- with first . }}" + text + "{{ end }}{{ end }}"
}

// printf returns the command of a template that puts the values of the alert's labels into the query.
func printf(query string, labels []string) string {
	values := ""
	for _, label := range labels {
		values += ` (or $labels.` + label + ` "")` // in old versions of vmalert, a missing label is nil
	}
	return "printf `" + query + "`" + values
}

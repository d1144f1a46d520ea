package alerts

import (
	"fmt"
	"slices"
	"strings"
)

// The texts of an alert can contain these sentences, which say more about the cause. Prometheus fills them in with a
// query when it evaluates the rule. Their values are not labels of the alert: with each new holder, another alert would
// begin to wait.

// anyDatabase stands for the label datname of an alert that may lack it. Without the label, all databases match.
const anyDatabase = "datname?"

func (a alert) namesTarget() bool { return strings.Contains(a.description, "$labels.target") }

func (a alert) mayNameDatabase() bool { return strings.Contains(a.summary, "with $labels.datname") }

// holderSentence names the session that has the lock, or says that the lock is free. If the alert is about several
// databases, the sentence says which one it means. For a missing leader, it prefers one that has lost its own.
func holderSentence(a alert, p Params) string {
	labels := p.electionLabels()
	if a.namesTarget() {
		labels = append(labels, "target", "datname")
		return withResult(p, holderQuery(p, labels), labels, holderText)
	}
	labels = append(labels, anyDatabase)
	query := holderQuery(p, labels)
	if a.mayNameDatabase() {
		query = fmt.Sprintf("(%[1]s) and on (datname) (%[2]s == 0 and %[3]s > 0) or on () (%[1]s)", query,
			lockSeries(p, "leader_lock_led", labels), lockSeries(p, "leader_lock_led_seconds_total", labels))
	}
	several := printf("count(group by (datname) ("+lockSeries(p, "leader_lock_held", labels)+")) > 1", labels)
	return withResult(p, query, labels,
		"{{ if "+several+" | query }} Database {{ label `datname` . }}:{{ end }}"+holderText)
}

func holderQuery(p Params, labels []string) string {
	return lockSeries(p, "leader_lock_holder_info", labels) + " or " + lockSeries(p, "leader_lock_held", labels) + " == 0"
}

const holderText = "\n  {{- if value . }} The lock is held by " +
	"{{ or (label `application_name` .) `a session without a name` }}" +
	"{{ with label `usename` . }}, user {{ . }}{{ end }}" +
	"{{ with label `client_addr` . }}, from {{ . }}{{ end }}.{{ else }} The lock is free.{{ end }}"

// waitingSentence names the replica that waits for a transaction of an earlier leader.
func waitingSentence(p Params) string {
	labels := p.electionLabels()
	return withResult(p, series(p, "plexsphere_background_leader_waiting", nil, labels)+" == 1", labels,
		" {{ label `instance` . }} has the lock, but waits for a transaction of an earlier leader.")
}

// failureSentence says why the exporter cannot ask the database.
func failureSentence(a alert, p Params) string {
	labels := slices.Clone(p.GroupBy)
	if a.namesTarget() {
		labels = append(labels, "target")
	}
	failures := series(p, "leader_exporter_poll_failures_total", nil, labels)
	up := series(p, "leader_lock_up", nil, labels)
	query := "increase(" + failures + "[5m]) > 0 and on (target) " + up + " == 0"
	if a.mayNameDatabase() { // not a server that has only other databases
		all := series(p, "leader_lock_terms_total", nil, labels)
		labels = append(labels, anyDatabase)
		query += " unless on (target) (" + all + " unless on (target) " +
			series(p, "leader_lock_terms_total", nil, labels) + ")"
	}
	return withResult(p, "topk(1, "+query+")", labels,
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
	optional := ""
	for i, label := range labels {
		if label == anyDatabase {
			optional = fmt.Sprintf("%%[%d]s", i+1)
		} else {
			matchers = append(matchers, fmt.Sprintf("%s=%%[%d]q", label, i+1))
		}
	}
	return name + "{" + strings.Join(matchers, ",") + optional + "}"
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
		value := "$labels." + label
		if label == anyDatabase {
			value = `(and $labels.datname (printf ",datname=%q" $labels.datname))`
		}
		values += " (or " + value + ` "")` // in old versions of vmalert, a missing label is nil
	}
	return "printf `" + query + "`" + values
}

package alerts

import "slices"

// These sentences say where to look for a job. Like the others in sentences.go, they need a query, so Grafana's alerts
// lack them. They put no name into a command, because the names of jobs and schemas come from a stranger.

// verdictSentences names the exporter's verdict on the job in up to five schemas, problems first.
func verdictSentences(p Params, fill func(string) string) string {
	if p.Format == FormatGrafana {
		return ""
	}
	labels := slices.Concat(p.GroupBy, []string{"loop"})
	const query = "label_replace(group by (datname, schemaname, election, verdict) (%s unless %s), " +
		`"fine", "1", "verdict", "ok|running|paused")`
	return set("$job", printf(series(p, "leader_job_state", nil, labels), labels)) +
		setOld(p, fill, "target, datname, schemaname, election", "", "printf `timestamp(%s)` $job") +
		"\n{{- range $i, $_ := printf `" + query + "` $job $old | query" +
		" | sortByLabel `election` | sortByLabel `schemaname` | sortByLabel `datname` | sortByLabel `fine` }}" +
		"\n  {{- if lt $i 5 }} In database {{ label `datname` . }}, schema {{ label `schemaname` . }}," +
		"\n    {{- with label `election` . }} election {{ . }},{{ end }}" +
		" the exporter calls the job {{ label `verdict` . }}." +
		"\n  {{- else if eq $i 5 }} It knows more jobs of that name.{{ end }}{{ end }}"
}

// whoHasItSentence is empty if the leader has the job, or if no replica is scraped.
func whoHasItSentence(p Params, fill func(string) string) string {
	if p.Format == FormatGrafana {
		return ""
	}
	labels := slices.Concat(p.GroupBy, []string{"loop"})
	replicasWith := func(gauge string, labels []string) string {
		selector := series(p, "plexsphere_background_"+gauge, nil, labels)
		return printf("last_over_time("+selector+"["+fill(recent.text())+"])", labels) + " | query"
	}
	return "\n{{- if " + replicasWith("loop_due_timestamp_seconds", labels) + " | not }}" +
		"\n  {{- with " + replicasWith("loop_running", labels) + " | sortByLabel `instance` }}" +
		" The standby {{ first . | label `instance` }} has the job, but the leader does not." +
		"\n  {{- else }}{{ if " + replicasWith("leader", p.GroupBy) + " }} No scraped replica has the job." +
		"{{ end }}{{ end }}{{ end }}"
}

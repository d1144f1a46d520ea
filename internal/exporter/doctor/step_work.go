package doctor

import (
	"regexp"
	"slices"

	"github.com/prometheus/common/model"

	"github.com/plexsphere/leader-exporter/internal/shell"
)

// A service can publish the last success of its work, and load a rule for each kind of work. Only a test by hand shows
// that such a rule would fire, so no finding about work is ok, and none changes an answer.
const (
	workGauge   = "leader_work_last_success_timestamp_seconds"
	workStopped = "BackgroundLeaderWorkStopped"
)

var workSelector = regexp.MustCompile(`\b` + workGauge + `(` + braces + `)`)

// readWorkRule reads the matchers of the work's gauge. An unknown expression has none, and so selects all work.
func readWorkRule(r rule) rule {
	if match := workSelector.FindStringSubmatch(r.Query); match != nil {
		r.gauges = parseMatchers(match[1])
	}

	return r
}

// fixedLabels returns the labels for which the rule accepts only one value.
func (r rule) fixedLabels() model.LabelSet {
	labels := model.LabelSet{}
	for _, m := range r.gauges {
		if m.IsEqual && !m.IsRegex {
			labels[model.LabelName(m.Name)] = model.LabelValue(m.Value)
		}
	}

	return labels
}

// checkWorkRules compares the deployment's work with its rules. That needs its replicas, and the server with its rules.
func checkWorkRules(f *facts, e *election) (findings []finding) {
	if f.RulesElsewhere || f.workErr != nil || len(e.rules) == 0 || len(e.gauges) == 0 {
		return nil
	}

	published := e.ofDeployment(f.index.work)
	for _, s := range published {
		findings = append(findings, checkWatched(f, s)...)
	}

	for _, r := range filter(f.index.workRules.sharing(e.labels, e.deploymentBy...), e.isNamedBy) {
		selects := func(s series) bool { return matches(s.labels, r.gauges) }
		if len(r.firing()) == 0 && !slices.ContainsFunc(published, selects) {
			findings = append(findings, found(note, neither, "A rule %s is silent, because no replica publishes %s. "+
				"Publish that from the start, or correct or remove the rule.",
				workStopped, workSelector.FindString(r.Query))...)
		}
	}

	return findings
}

// checkWatched is only a note, because an alert with another name can watch the work.
func checkWatched(f *facts, work series) []finding {
	ofDeployment := f.index.workRules.sharing(work.labels, "deployment")
	ofAny := f.index.workRules.sharing(nil, "deployment")
	selects := func(r rule) bool { return matches(work.labels, r.gauges) }

	switch {
	case slices.ContainsFunc(ofDeployment, selects) || slices.ContainsFunc(ofAny, selects):
		return nil
	case work.label("work") == "":
		return found(note, neither, "No rule %s selects %s, which lacks the label work. Give it that label, as "+
			`"Watch the work" in docs/gauge.md shows.`, workStopped, workGauge)
	default:
		return found(note, neither, `No rule %s selects the work %q. Unless another alert watches it, follow `+
			`"Watch the work" in docs/gauge.md, with: leader-exporter rules work %s --deployment=%s --window=YOUR-WINDOW`,
			workStopped, work.label("work"), shell.Quote(work.label("work")), shell.Quote(work.label("deployment")))
	}
}

// isNamedBy reports whether the rule is for this deployment alone. Any other may belong to another team.
func (e *election) isNamedBy(r rule) bool {
	fixed := r.fixedLabels()

	return every(e.deploymentBy, func(name model.LabelName) bool {
		value, isFixed := fixed[name]
		return isFixed && value == e.labels[name]
	})
}

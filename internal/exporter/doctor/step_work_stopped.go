package doctor

import (
	"slices"

	"github.com/prometheus/common/model"
)

// checkStoppedWork reports the alerts that fire for the deployment's work. Only one that pages is a failure.
func checkStoppedWork(f *facts, e *election) (findings []finding) {
	for _, alert := range e.stoppedWork(f) {
		weight, how := fail, ""
		switch {
		case f.isSilenced(alert.labels):
			weight, how = note, ", but is silenced"
		case alert.labels["severity"] != "critical":
			weight, how = note, ", but is not critical"
		}

		findings = append(findings, found(weight, neither, "%s fires%s. The work %q has no recent success, so follow "+
			"the alert's description.", workStopped, how, alert.labels["work"])...)
	}

	return findings
}

// stoppedWork may return an alert twice. If other labels than deployment identify the election, the alert can lack
// them. It then belongs to each deployment that publishes its work.
func (e *election) stoppedWork(f *facts) []firingAlert {
	all := slices.Clone(f.index.stoppedWork.sharing(e.labels, e.deploymentBy...))

	for _, s := range e.ofDeployment(f.index.work) {
		all = append(all, filter(f.index.stoppedWork.sharing(s.labels, "deployment", "work"), func(a firingAlert) bool {
			return every(e.deploymentBy, func(name model.LabelName) bool {
				return a.labels[name] == "" || a.labels[name] == e.labels[name]
			})
		})...)
	}

	return all
}

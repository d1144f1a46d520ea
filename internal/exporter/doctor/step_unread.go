package doctor

import (
	"errors"
	"slices"
)

// checkEvidence names the unread facts that could have shown a loss on the route of any election.
func checkEvidence(f *facts) []finding {
	if f.RulesElsewhere || f.notPrometheus() != nil || f.routingErr != nil {
		return nil // checkRoute gives no yes
	}

	findings := slices.Concat(
		checkRead(f.unsentErr, both, "the recent send errors of Prometheus"),
		checkRead(f.runtimeErr, both, "the last reload of Prometheus"),
		checkRead(f.routing.metricsErr, both, "the failed notifications in Alertmanager's metrics"))
	if f.linkWorks() {
		return findings
	}

	return slices.Concat(findings,
		checkRead(f.link.rulesErr, both, "the alerts that fire in Prometheus"),
		checkRead(f.link.arrivedErr, both, "the alerts that have reached Alertmanager"),
		checkRead(f.link.resendDelayErr, both, "the flags of Prometheus"),
		checkRead(f.link.metricsErr, both, "the send errors in Prometheus's metrics"))
}

// checkRead reports a failed request for a fact that only adds evidence. Many proxies withhold such facts for good, so
// that is a note.
func checkRead(err error, affects pages, what string) []finding {
	switch {
	case err == nil:
		return nil
	case errors.As(err, new(withheldError)):
		return found(note, neither, "This command may not read %s (%s), so it can miss a fault.", what, redact(err.Error()))
	default:
		return unread(err, affects, what)
	}
}

// unread reports a failed request for a fact on which the answer depends.
func unread(err error, affects pages, what string) []finding {
	return found(notChecked, affects, "This command cannot read %s (%s). Check that yourself, or ask again.",
		what, redact(err.Error()))
}

package doctor

import (
	"slices"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

// checkLink looks for alerts that get lost between Prometheus and Alertmanager. That is the same for all elections.
func checkLink(f *facts) []finding {
	const (
		lost = "%s fires in Prometheus, but does not reach the Alertmanager at %s. Check the address, path_prefix and " +
			"login under alerting.alertmanagers, the log of Prometheus, and the clocks of both servers."
		refused = "Prometheus sends its alerts to %s, which answers with status %d. Check the path_prefix and the login " +
			"under alerting.alertmanagers."
	)

	unsent := filter(f.unsent, func(s series) bool {
		return slices.Contains(f.sendsTo, v1.AlertManager{URL: s.label("alertmanager")})
	})
	hasErrors := every(f.sendsTo, func(m v1.AlertManager) bool { // maybe long ago
		return f.link.metrics.sum(sendErrors, model.LabelSet{"alertmanager": model.LabelValue(m.URL)}) > 0
	})
	overdue := list(f.overdueAlerts())

	// An overdue alert may have gone to another Alertmanager. If this one has an old copy, Prometheus may just be slow.
	isCertain := len(f.sendsTo) == 1 && !f.linkHasWorked()

	// The errors of a restart stay in unsent for three minutes after Prometheus has scraped them.
	isBackAfterRestart := f.routing.uptime < 5*time.Minute && f.linkWorks()

	switch {
	case f.RulesElsewhere || f.sendsToErr != nil:
		return nil
	case len(f.sendsTo) == 0:
		return found(fail, both, "Prometheus has no Alertmanager. List one under alerting.alertmanagers. If Prometheus "+
			"has just started or reloaded, ask again.")
	case len(valuesOf(unsent, "alertmanager")) == len(f.sendsTo) && !isBackAfterRestart:
		return found(fail, both, "Within the last 3 minutes, Prometheus failed to send alerts to %s. Start that "+
			"Alertmanager, or correct alerting.alertmanagers.", list(valuesOf(unsent, "alertmanager")))
	case f.linkWorks():
		return nil
	case f.isRefused() && slices.ContainsFunc(f.link.probes, f.isFromAlertmanager):
		return found(fail, both, refused, f.sendsTo[0].URL, f.link.probes[0].status)
	case overdue != "" && isCertain && hasErrors:
		return found(fail, both, lost, overdue, f.routing.server)
	case overdue != "" && (isCertain || hasErrors):
		return found(notChecked, both, lost, overdue, f.routing.server)
	case overdue != "":
		return found(note, neither, lost, overdue, f.routing.server)
	case f.isRefused():
		return found(note, neither, refused+" A proxy may treat Prometheus differently.",
			f.sendsTo[0].URL, f.link.probes[0].status)
	case hasErrors:
		return found(note, neither, "Prometheus has failed to send some alerts since it started. Read its log.")
	default:
		return nil
	}
}

// describeLink says what has shown that alerts arrive, and how to test the rest.
func describeLink(f *facts) []finding {
	const (
		untested = "It is still unproven that Prometheus reaches Alertmanager. "
		load     = "load the rule " + testAlert + ` for a few minutes: see "doctor --help" or docs/doctor.md.`
	)

	isTested := slices.ContainsFunc(f.link.rules, func(r rule) bool { return r.Name == testAlert })

	switch works := f.linkWorks(); {
	case works && isTested:
		return found(ok, neither, "Prometheus reaches Alertmanager. If your pager does not get %s within two minutes, "+
			"read Alertmanager's log. Then remove that rule.", testAlert)
	case works:
		return found(ok, neither, "Prometheus reaches Alertmanager. To test your pager too, "+load)
	case isTested:
		return found(notChecked, neither, untested+"%s is loaded, and can take two minutes after a reload.", testAlert)
	default:
		return found(notChecked, neither, untested+"To test that and your pager, "+load)
	}
}

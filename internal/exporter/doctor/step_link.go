package doctor

import (
	"net/http"
	"slices"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
	"github.com/prometheus/common/model"
)

const (
	lostText = "%s fires in Prometheus, but does not reach the Alertmanager at %s. Check the address, path_prefix and " +
		"login under alerting.alertmanagers, the log of Prometheus, and the clocks of both servers."
	refusedText = "Prometheus sends its alerts to %s, which answers with status %d. Check the path_prefix and the login " +
		"under alerting.alertmanagers."
)

// checkLink looks for alerts that get lost between Prometheus and Alertmanager. That is the same for all elections.
func checkLink(f *facts) []finding {
	if f.RulesElsewhere || f.sendsToErr != nil {
		return nil
	}

	if failed := checkSending(f); len(failed) > 0 || f.linkWorks() {
		return failed
	}
	if lost := checkLoss(f); len(lost) > 0 {
		return lost
	}

	return checkWeakSigns(f)
}

// checkSending reports what Prometheus itself says about its sending. That outweighs an alert that has arrived.
func checkSending(f *facts) []finding {
	failing := valuesOf(filter(f.unsent, func(s series) bool {
		return slices.Contains(f.sendsTo, v1.AlertManager{URL: s.label("alertmanager")})
	}), "alertmanager")

	// The errors of a restart stay in unsent for three minutes after Prometheus has scraped them.
	isBackAfterRestart := f.routing.uptime < 5*time.Minute && f.linkWorks()

	switch {
	case len(f.sendsTo) == 0:
		return found(fail, both, "Prometheus has no Alertmanager. List one under alerting.alertmanagers. If Prometheus "+
			"has just started or reloaded, ask again.")
	case len(failing) == len(f.sendsTo) && !isBackAfterRestart:
		return found(fail, both, "Within the last 3 minutes, Prometheus failed to send alerts to %s. Start that "+
			"Alertmanager, or correct alerting.alertmanagers.", list(failing))
	default:
		return nil
	}
}

// checkLoss reports evidence that alerts get lost.
func checkLoss(f *facts) []finding {
	if f.isRefused() && slices.ContainsFunc(f.link.probes, f.isFromAlertmanager) {
		return found(fail, both, refusedText, f.sendsTo[0].URL, f.link.probes[0].status)
	}

	isCertain := f.getsAllAlerts() && !f.linkHasWorked() // with an old copy, Prometheus may just be slow

	switch overdue := list(f.overdueAlerts()); {
	case overdue == "":
		return nil
	case isCertain && f.hasSendErrors():
		return found(fail, both, lostText, overdue, f.routing.server)
	case isCertain || f.hasSendErrors():
		return found(notChecked, both, lostText, overdue, f.routing.server)
	default:
		return nil
	}
}

// checkWeakSigns reports what a healthy setup can show too.
func checkWeakSigns(f *facts) []finding {
	switch overdue := list(f.overdueAlerts()); {
	case overdue != "" && !f.getsAllAlerts():
		return found(note, neither, "%s fires in Prometheus. The Alertmanager at %s lacks it, but another one may have it.",
			overdue, f.routing.server)
	case overdue != "":
		return found(note, neither, lostText, overdue, f.routing.server)
	case f.isRefused():
		return found(note, neither, refusedText+" A proxy may treat Prometheus differently.",
			f.sendsTo[0].URL, f.link.probes[0].status)
	case f.hasSendErrors():
		return found(note, neither, "Prometheus has failed to send some alerts since it started. Read its log.")
	default:
		return nil
	}
}

// getsAllAlerts reports whether no other Alertmanager can have got an alert instead. One address can stand for a
// cluster, whose members do not share their alerts.
func (f *facts) getsAllAlerts() bool { return len(f.sendsTo) == 1 && f.routing.unreadPeers == 0 }

// hasSendErrors reports whether Prometheus has failed to send to each of its Alertmanagers, maybe long ago.
func (f *facts) hasSendErrors() bool {
	return every(f.sendsTo, func(m v1.AlertManager) bool {
		return f.link.metrics.sum(sendErrors, model.LabelSet{"alertmanager": model.LabelValue(m.URL)}) > 0
	})
}

// linkWorks reports whether an alert of this Prometheus has arrived lately, and since its last reload. Alertmanager
// keeps an alert for minutes after the link has broken.
func (f *facts) linkWorks() bool {
	lastReload := f.runtime.LastConfigTime.Add(time.Second) // Prometheus rounds it down
	copiesOf := f.link.copies()

	for _, sent := range f.sentAlerts() {
		lifetime := 4 * max(f.link.resendDelay, sent.interval) // Prometheus sets EndsAt this far ahead, by its own clock

		for _, held := range copiesOf(sent) {
			sentAt := held.EndsAt.Add(-lifetime)
			if f.now.Sub(sentAt) <= f.link.period(sent) && sentAt.After(lastReload) {
				return true
			}
		}
	}

	return false
}

// linkHasWorked reports whether Alertmanager has any alert of this Prometheus, even an old copy.
func (f *facts) linkHasWorked() bool {
	copiesOf := f.link.copies()

	return slices.ContainsFunc(f.sentAlerts(), func(sent sentAlert) bool { return len(copiesOf(sent)) > 0 })
}

// overdueAlerts names those that Prometheus must have sent since its last reload, and since Alertmanager started.
func (f *facts) overdueAlerts() (names []string) {
	for _, a := range f.sentAlerts() {
		age := min(f.now.Sub(a.since), f.now.Sub(f.runtime.LastConfigTime), f.routing.uptime)
		if f.link.arrivedErr == nil && age > f.link.period(a) {
			names = append(names, nameOf(a.labels))
		}
	}

	return names
}

// isRefused reports whether each address of Prometheus lacks the API, or wants a login that Prometheus does not have.
func (f *facts) isRefused() bool {
	if len(f.link.probes) < len(f.sendsTo) || f.settings.sendsWith("proxy_url", "proxy_from_environment") {
		return false
	}

	hasLogin := f.settings.sendsWith("basic_auth", "authorization", "oauth2", "sigv4", "http_headers")

	return len(f.link.probes) > 0 && every(f.link.probes, func(p probe) bool {
		return p.status == http.StatusNotFound || p.status == http.StatusUnauthorized && !hasLogin
	})
}

// isFromAlertmanager reports whether a refusal comes from the server itself. A proxy may let only Prometheus pass.
func (f *facts) isFromAlertmanager(p probe) bool {
	if p.status == http.StatusUnauthorized {
		return p.header.Get("WWW-Authenticate") == "Basic" // a proxy names a realm
	}

	named := f.routing.server.Address

	return p.address.Host == named.Host || isLocal(p.address) && isLocal(named) && p.address.Port() == named.Port()
}

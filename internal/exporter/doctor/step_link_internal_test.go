package doctor

import (
	"net/http"
	"net/url"
	"slices"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"
)

func linkRows() []row {
	return append([]row{
		{"nothing fires", "yes yes 0", "link not checked .*load the rule BackgroundLeaderTest", asShipped},
		{"old errors", "yes yes 0", "note route .*failed to send some", hadErrors},
		{"no Alertmanager, but rules elsewhere", "? ? 0", "elsewhere", func(s *setup) {
			s.RulesElsewhere = true
			s.sendsTo = nil
		}},
		{"no Alertmanager", "no no 1", "has no Alertmanager", func(s *setup) { s.sendsTo = nil }},
		{"dead Alertmanager", "no no 1", "failed to send alerts to " + manager1, failsToSend},
		{"new Alertmanager gets no alerts", "no no 1", "failed to send alerts", func(s *setup) {
			failsToSend(s)
			s.routing.uptime = 2 * time.Minute
		}},
		{"former Alertmanager", "yes yes 0", "", func(s *setup) { s.unsent = s.series(`alertmanager="`+manager2+`"`, 2) }},
	}, from(twoManagers, []row{
		{"one dead Alertmanager of two", "yes yes 0", "", failsToSend},
	})...)
}

func failsToSend(s *setup) { s.unsent = s.series(`alertmanager="`+manager1+`"`, 2) }

// hadErrors counts an error for each Alertmanager that is listed so far.
func hadErrors(s *setup) {
	for _, m := range s.sendsTo {
		s.link.metrics = append(s.link.metrics, sample(sendErrors, `alertmanager="`+m.URL+`"`, 1))
	}
}

// An alert has fired for an hour. It is overdue after 90 seconds.
func lossRows() []row {
	fires := func(name string) func(*setup) {
		return func(s *setup) {
			s.prometheus("global: {external_labels: {cluster: a}}")
			alert := &v1.Alert{State: v1.AlertStateFiring, ActiveAt: s.now.Add(-time.Hour)}
			alert.Labels = labelsOf(`severity="critical" alertname="` + name + `"`)
			loaded := v1.AlertingRule{Name: name, Health: v1.RuleHealthGood, Alerts: []*v1.Alert{alert}}
			s.link.rules = []rule{{AlertingRule: loaded, interval: 15 * time.Second}}
		}
	}
	arrives := func(labels string) func(*setup) {
		return func(s *setup) {
			s.link.arrived = []heldAlert{*s.hold(labels)}
			s.link.arrived[0].EndsAt = s.now.Add(4 * time.Minute)
		}
	}
	lastSent := func(ago time.Duration) func(*setup) {
		return func(s *setup) {
			fires("DiskFull")(s)
			arrives(`cluster="a"`)(s)
			s.link.arrived[0].EndsAt = s.now.Add(4*time.Minute - ago)
		}
	}
	reloadedAt := func(ago time.Duration) func(*setup) {
		return func(s *setup) { s.runtime.LastConfigTime = s.now.Add(-ago) }
	}

	return slices.Concat(from(fires("DiskFull"), []row{
		{"alert arrives", "yes yes 0", `^(ok .*\n)+link ok .*load the rule`, arrives(`cluster="a"`)},
		{"alert of another cluster", "? ? 0", "DiskFull fires", arrives(`cluster="b"`)},
		{"lost alert", "? ? 0", "DiskFull fires.*manager-1.*clocks", asShipped},
		{"lost alert with errors", "no no 1", "DiskFull fires", hadErrors},
		{"another member may have the alert", "yes yes 0", "note route DiskFull fires.*another one may", inCluster},
		{"cluster with errors", "? ? 0", "not checked route DiskFull fires", func(s *setup) {
			inCluster(s)
			hadErrors(s)
		}},
		{"one of two lacks an alert", "yes yes 0", "note route DiskFull fires", func(s *setup) {
			hadErrors(s)
			twoManagers(s)
		}},
		{"both have errors", "? ? 0", "DiskFull fires", func(s *setup) {
			twoManagers(s)
			hadErrors(s)
		}},
		{"new alert", "yes yes 0", "", func(s *setup) { s.link.rules[0].Duration = 3600 - 89 }},
		{"alert is just overdue", "? ? 0", "DiskFull", func(s *setup) { s.link.rules[0].Duration = 3600 - 91 }},
		{"restarted Alertmanager", "yes yes 0", "", func(s *setup) { s.routing.uptime = time.Minute }},
		{"reloaded Prometheus", "yes yes 0", "", reloadedAt(time.Minute)},
		{"lost after an unknown reload", "? ? 0", "DiskFull", func(s *setup) { s.runtime = v1.RuntimeinfoResult{} }},
		{"alert of a failing rule", "yes yes 0", "", func(s *setup) { s.link.rules[0].Health = v1.RuleHealthBad }},
		{"unknown alerts", "? ? 0", "link not checked", func(s *setup) { s.link.arrivedErr = errRefused }},
		{"alert that is dropped", "yes yes 0", "", func(s *setup) {
			s.relabel("action: drop, source_labels: [alertname], regex: DiskFull")
		}},
	}), from(lastSent(89*time.Second), []row{
		{"alert is about to be sent again", "yes yes 0", `^(ok .*\n)+link ok`, hadErrors},
		{"working link needs no flags", "yes yes 0", "", func(s *setup) { s.link.resendDelayErr = errRefused }},
		{"alert from after a reload", "yes yes 0", "link ok", reloadedAt(91 * time.Second)},
		{"alert from before a reload", "yes yes 0", `^(ok .*\n)+link not checked`, reloadedAt(90 * time.Second)},
		{"errors since the last alert", "no no 1", "failed to send alerts", failsToSend},
		{"errors during a restart", "yes yes 0", `^(ok .*\n)+link ok`, func(s *setup) {
			failsToSend(s)
			s.routing.uptime = 2 * time.Minute
		}},
	}), from(lastSent(91*time.Second), []row{
		{"old copy", "yes yes 0", "note route DiskFull fires.*\n(ok .*\n)+link not checked", asShipped},
		{"old copy with errors", "? ? 0", "not checked route DiskFull fires", hadErrors},
	}), from(fires(testAlert), []row{
		{"test arrives", "yes yes 0", "link ok .*remove", arrives(`cluster="a" alertname="BackgroundLeaderTest"`)},
		{"test is lost", "? ? 0", "link not checked .*is loaded", asShipped},
	}))
}

func refusalRows() []row {
	answers := func(host string, status int, challenge string) func(*setup) {
		return func(s *setup) {
			response := reply{status: status, header: http.Header{"Www-Authenticate": {challenge}}}
			s.link.probes = append(s.link.probes, probe{response, &url.URL{Host: host}})
		}
	}
	entry := func(keys string) func(*setup) {
		return func(s *setup) { s.prometheus("alerting: {alertmanagers: [{" + keys + "}]}") }
	}

	return slices.Concat([]row{
		{"right address", "yes yes 0", "", answers("manager-1:9093", 200, "")},
		{"address that only Prometheus reaches", "yes yes 0", "", answers("manager-1:9093", 0, "")},
		{"wrong prefix", "no no 1", "status 404.*path_prefix", answers("manager-1:9093", 404, "")},
		{"wrong prefix on this machine", "no no 1", "status 404", func(s *setup) {
			s.routing.server.Address.Host = "localhost:9093"
			answers("127.0.0.1:9093", 404, "")(s)
		}},
		{"proxy for posts", "yes yes 0", "note route .*404.*A proxy", answers("proxy:9093", 404, "")},
		{"proxy on this machine", "yes yes 0", "note route .*404.*A proxy", func(s *setup) {
			s.routing.server.Address.Host = "localhost:9093"
			answers("127.0.0.1:8080", 404, "")(s)
		}},
		{"proxy with a login", "yes yes 0", "note route .*401", answers("manager-1:9093", 401, `Basic realm="staff"`)},
	}, from(answers("manager-1:9093", 401, "Basic"), []row{
		{"missing login", "no no 1", "status 401", asShipped},
		{"login", "yes yes 0", "", entry("basic_auth: {username: me}")},
		{"proxy of Prometheus", "yes yes 0", "", entry("proxy_url: http://proxy")},
		{"second address is unknown", "yes yes 0", "", twoManagers},
		{"second address accepts", "yes yes 0", "", func(s *setup) {
			twoManagers(s)
			answers("manager-2:9093", 200, "")(s)
		}},
	}))
}

package doctor

import (
	"net/http"
	"slices"
)

func unreadRows() []row {
	var rows []row
	for what, field := range map[string]func(*setup) *error{
		"the recent send errors":       func(s *setup) *error { return &s.unsentErr },
		"the last reload":              func(s *setup) *error { return &s.runtimeErr },
		"the failed notifications":     func(s *setup) *error { return &s.routing.metricsErr },
		"the alerts that fire":         func(s *setup) *error { return &s.link.rulesErr },
		"the alerts that have reached": func(s *setup) *error { return &s.link.arrivedErr },
		"the flags":                    func(s *setup) *error { return &s.link.resendDelayErr },
		"the send errors":              func(s *setup) *error { return &s.link.metricsErr },
	} {
		rows = append(rows,
			row{"cannot read " + what, "? ? 0", "not checked route .*" + what, func(s *setup) { *field(s) = errRefused }},
			row{"may not read " + what, "yes yes 0", "note route .*" + what, func(s *setup) {
				*field(s) = checkStatus(http.StatusForbidden)
			}})
	}

	return slices.Concat(rows, unreadAlertRows(), []row{
		{"unknown clocks", "? yes 0", "not checked replicas .*a cache", func(s *setup) { s.frozenErr = errRefused }},
		{"unknown clocks without gauges", "yes no 0", "cannot see two leaders", func(s *setup) {
			onlyExporter(s)
			s.frozenErr = errRefused
		}},
		{"unknown terms", "yes yes 0", "", func(s *setup) { s.newTermsErr = errRefused }},
		{"unknown terms of a changing gauge", "yes ? 0", "not checked replicas .*the terms", func(s *setup) {
			s.replica(api3, 1, 0, 1, 0)
			s.newTerms = nil
			s.newTermsErr = errRefused
		}},
		{"dropped gauge with unknown jobs", "? ? 0", "not checked replicas .*only relays", func(s *setup) {
			s.drops()
			s.settingsErr = errRefused
		}},
	})
}

func unreadAlertRows() []row {
	forbidden := func(s *setup) {
		s.routing.receiverErrs = map[string]error{"pager": checkStatus(http.StatusForbidden)}
	}
	const waiting = "not checked route .*wait for the receiver pager.*403"

	return append(from(forbidden, []row{
		{"unknown alerts of a slow group", "? ? 0", waiting, func(s *setup) {
			s.routes("{receiver: pager, group_interval: 6h}")
		}},
		{"unknown alerts of a failing receiver", "? ? 0", waiting, failsOf(4)},
		{"unknown alerts that only another route needs", "yes yes 0", "", asShipped},
	}), []row{
		{"unknown sources", "? ? 0", "cannot read whether entry 1 .*too large", func(s *setup) {
			s.inhibit("source_match: {alertname: DiskFull}")
			s.routing.InhibitRules[0].sourcesErr = errTooLarge
		}},
		{"unknown recent failures", "? ? 0", "not checked route .*still fail", func(s *setup) {
			s.alertmanager("receivers: [{name: pager, webhook_configs: [{}]}]")
			failsOf(5)(s)
			s.undeliveredErr = errRefused
		}},
		{"unknown recent failures, but none ever", "yes yes 0", "", func(s *setup) {
			s.alertmanager("receivers: [{name: pager, webhook_configs: [{}]}]")
			s.undeliveredErr = errRefused
		}},
	}...)
}

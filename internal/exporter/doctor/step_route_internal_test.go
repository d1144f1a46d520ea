package doctor

import (
	"slices"

	"github.com/prometheus/common/model"
)

func routeRows() []row {
	return slices.Concat(linkRows(), labelRows(), receiverRows(), mutingRows(), inhibitionRows(),
		lossRows(), refusalRows(), groupRows(), failureRows(), unreadRows(), testAlertRows())
}

func labelRows() []row {
	needsLabel := func(s *setup) {
		s.routing.Receivers = append(s.routing.Receivers, map[string]any{"name": "nobody"})
		s.routes(`{matchers: ['namespace="shop"', 'severity="critical"'], receiver: pager}, {receiver: nobody}`)
	}

	return slices.Concat([]row{
		{"unknown settings", "? ? 0", "not checked route .*refused", func(s *setup) { s.settingsErr = errRefused }},
		{"another store", "? ? 0", "not checked route .*amtool", func(s *setup) {
			s.sendsTo = nil
			s.sendsToErr = errRefused
		}},
		{"unknown routes", "? ? 0", "path_prefix.*--alertmanager.url", func(s *setup) { s.routingErr = errTimeout }},
		{"old routes", "yes yes 0", "reload of Alertmanager", func(s *setup) { s.routing.metrics[0].Value = 0 }},
		{"unknown metrics", "yes yes 0", "", func(s *setup) { s.routing.metrics = nil }},
		{"dropped alert", "yes no 1", "drops .*Multiple", func(s *setup) {
			s.relabel("action: drop, source_labels: [alertname], regex: .*Multiple")
		}},
		{"kept alert", "no yes 1", "drops .*Missing", func(s *setup) {
			s.relabel("action: keep, source_labels: [alertname], regex: .*Multiple")
		}},
		{"dropped label", "yes yes 0", "goes to tickets", func(s *setup) { s.relabel("action: labeldrop, regex: severity") }},
		{"unknown action", "? ? 0", "action hashmod", func(s *setup) { s.relabel("action: hashmod") }},
		{"relabeling of the only entry", "no no 1", "drops", func(s *setup) {
			s.prometheus("alerting: {alertmanagers: [{alert_relabel_configs: [{action: drop}]}]}")
		}},
		{"relabeling of the entry comes last", "yes yes 0", "", func(s *setup) {
			s.relabel("action: replace, target_label: team, replacement: shop")
			s.prometheus("alerting: {alertmanagers: [{alert_relabel_configs: [{action: keep, source_labels: [team], " +
				"regex: shop}]}]}")
		}},
		{"relabeling of one entry", "? ? 0", "their own alert_relabel_configs", func(s *setup) {
			s.prometheus("alerting: {alertmanagers: [{}, {alert_relabel_configs: [{action: drop}]}]}")
		}},
		{"templated label", "? yes 0", "team is a template", func(s *setup) {
			s.rules[0].Labels = labelsOf(`team="{{ $labels.team }}"`)
		}},
	}, from(needsLabel, []row{
		{"route needs a label", "no no 1", `"nobody", which notifies nobody`, asShipped},
		{"external label", "yes yes 0", "", func(s *setup) {
			s.prometheus("global: {external_labels: {namespace: shop, severity: ignored}}")
		}},
		{"replaced label", "yes yes 0", "", func(s *setup) {
			s.relabel("action: replace, target_label: namespace, replacement: shop")
		}},
	}))
}

func mutingRows() []row {
	silencedNamespace := func(template model.LabelValue) func(*setup) {
		return func(s *setup) {
			for i := range s.rules {
				s.rules[i].Labels = s.rules[i].Labels.Clone()
				s.rules[i].Labels["namespace"] = template + chartTemplateEnd
			}
			s.lock(appLock+`datname="mail" namespace="mail"`, 1)
			s.silence("active", `namespace="mail"`)
		}
	}

	return slices.Concat([]row{
		{"silence", "no no 1", "by me .why.*manager-1:9093 silence expire 7", func(s *setup) {
			s.silence("active", prod)
		}},
		{"silence of one alert", "yes no 1", "silence", func(s *setup) { s.silence("active", `alertname=~".*Multiple"`) }},
		{"silence of an external label", "no no 1", "silence", func(s *setup) {
			s.prometheus("global: {external_labels: {datname: app}}") // the page has this label, but empty
			s.silence("active", `datname="app"`)
		}},
		{"unknown silences", "? ? 0", "goes to pager.*\n.*refused", func(s *setup) { s.routing.silencesErr = errRefused }},
		{"expired silence", "yes yes 0", "", func(s *setup) { s.silence("expired", prod) }},
		{"future silence", "yes yes 0", "", func(s *setup) { s.silence("pending", prod) }},
		{"a page for stopped work", "yes yes 0", "", func(s *setup) {
			s.hold(prod + `alertname="BackgroundLeaderWorkStopped" work="outbox"`)
		}},
		{"other silence", "yes yes 0", "", func(s *setup) { s.silence("active", `deployment=~"pro|test"`) }},
	}, from(onlyExporter, []row{
		{"silenced namespace of a database", "no no 1", "silence", silencedNamespace("{{ with $labels.datname }}")},
		{"silenced database", "no no 1", "silence", func(s *setup) {
			s.lock(appLock+`datname="mail"`, 1)
			s.silence("active", `datname="mail"`)
		}},
	}))
}

func inhibitionRows() []row {
	inhibit := func(rule string) func(*setup) { return func(s *setup) { s.inhibit(rule) } }

	return from(func(s *setup) { s.hold(`deployment="test"`) }, []row{
		{"inhibition", "no no 1", "DiskFull fires, so entry 1", inhibit("source_match: {alertname: DiskFull}")},
		{"label that both lack", "no no 1", "DiskFull", inhibit("source_match_re: {alertname: Disk.*}, equal: [node]")},
		{"label that differs", "? ? 0", "Entry 1", inhibit("source_match: {alertname: DiskFull}, equal: [deployment]")},
		{"source does not fire", "? ? 0", "Entry 1", inhibit("source_match: {alertname: TargetDown}")},
		{"both match both sides", "? ? 0", "Entry 1", inhibit("source_match: {severity: critical}")},
		{"only the page matches both sides", "no no 1", "DiskFull", inhibit("target_match: {deployment: prod}")},
		{"source needs a node", "yes yes 0", "", inhibit(`source_matchers: ['node=~".+"'], equal: [node]`)},
		{"source needs our name", "yes yes 0", "", inhibit("source_match: {severity: fatal}, equal: [alertname]")},
		{"inhibited warnings", "yes yes 0", "", inhibit("target_match_re: {severity: warning|info}")},
		{"excluded from inhibition", "yes yes 0", "", inhibit(`target_matchers: ['alertname!~"Background.*"']`)},
	})
}

package doctor

import v1 "github.com/prometheus/client_golang/api/prometheus/v1"

const madeUp = `deployment="made-up" `

// loadTest adds a test rule that does not fire yet.
func (s *setup) loadTest(labels string) {
	loaded := v1.AlertingRule{Name: testAlert, Labels: labelsOf(madeUp + `severity="critical" ` + labels)}
	s.link.rules = append(s.link.rules, rule{AlertingRule: loaded})
}

func testAlertRows() []row {
	const (
		same      = "link .*Alertmanager. BackgroundLeaderTest is loaded"
		butPage   = `, but BackgroundLeaderMissing of {deployment="prod"} `
		toPager   = ", {receiver: pager}"
		forTest   = "match: {deployment: made-up}, receiver: pager, "
		forPages  = "match: {deployment: prod}, receiver: pager, "
		mutesTest = "source_match: {alertname: DiskFull}, target_match: {deployment: made-up}"
	)

	routes := func(list string) func(*setup) { return func(s *setup) { s.routes(list) } }
	drops := func(regex string) func(*setup) {
		return func(s *setup) { s.relabel("action: drop, source_labels: [deployment], regex: " + regex) }
	}

	return from(func(s *setup) { s.loadTest("") }, []row{
		{"test takes the way of the pages", "yes yes 0", same, asShipped},
		{
			"test misses the pager", "yes yes 0", "Test goes to tickets" + butPage + `goes to pager\. Change`,
			routes("{" + forPages + "}"),
		},
		{"test takes a route like that of the pages", "yes yes 0", same, routes("{" + forTest + "}" + toPager)},
		{"pages also go to nobody", "yes yes 0", same, func(s *setup) {
			s.routes("{match: {deployment: prod}, receiver: nobody, continue: true}" + toPager)
		}},
		{"test goes to nobody", "yes yes 0", "Test goes to nobody", routes("{" + forPages + "}, {receiver: nobody}")},
		{
			"test misses one of two receivers", "yes yes 0", butPage + "goes to pager and tickets",
			routes("{match: {deployment: prod}, continue: true}" + toPager),
		},
		{"test misses the pager of another deployment", "yes yes 0", `"shop"} goes to tickets`, func(s *setup) {
			s.replica(api3+`deployment="shop"`, 1, 1)
			s.routes("{match: {deployment: shop}}" + toPager)
		}},
		{"second test takes the way of the pages", "yes yes 0", same, func(s *setup) {
			s.routes("{" + forPages + "}, {match: {team: shop}, receiver: pager}")
			s.loadTest(`team="shop"`)
		}},
		{"firing test has other labels", "yes yes 0", "Test goes to tickets", func(s *setup) {
			labels := labelsOf(madeUp + `alertname="BackgroundLeaderTest" severity="warning"`)
			s.link.rules[0].Alerts = []*v1.Alert{{State: v1.AlertStateFiring, Labels: labels}}
		}},

		{"test is dropped", "yes yes 0", "Test is dropped by alert_relabel_configs" + butPage + "passes", drops("made-up")},
		{"only the pages are dropped", "no no 1", "Test passes .*" + butPage + "is dropped", drops("prod")},
		{"other alerts are dropped", "yes yes 0", same, drops("staging")},
		{"test is relabeled", "yes yes 0", "Test goes to tickets", func(s *setup) {
			s.relabel("action: replace, source_labels: [deployment], regex: made.*, target_label: severity, replacement: x")
		}},
		{"test has unknown labels", "? ? 0", "cannot follow .*their own alert_relabel_configs", func(s *setup) {
			s.prometheus("alerting: {alertmanagers: [{}, {alert_relabel_configs: [{action: drop}]}]}")
		}},
		{"test has unknown routes", "? ? 0", same, func(s *setup) {
			s.routes("{" + forPages + "}")
			s.routingErr = errTimeout
		}},

		{
			"test is muted at night", "yes yes 0", "Test is kept from pager in the time interval night" + butPage + "has no",
			routes("{" + forTest + "mute_time_intervals: [night]}" + toPager),
		},
		{
			"only the pages have hours", "? ? 0", butPage + "reaches pager only in the time interval day",
			routes("{" + forPages + "active_time_intervals: [day]}" + toPager),
		},
		{"test has the hours of the pages", "? ? 0", same, routes("{receiver: pager, active_time_intervals: [day]}")},
		{
			"test waits longer", "yes yes 0", "Test has a group_wait of 10m" + butPage + "has a group_wait of 30s",
			routes("{" + forTest + "group_wait: 10m}" + toPager),
		},
		{"test joins a group", "yes yes 0", "Test waits for a group_interval of 6h" + butPage, func(s *setup) {
			s.routes("{receiver: pager, group_interval: 6h}")
			s.hold(madeUp)
		}},
		{"test has its own group", "yes yes 0", same, routes("{receiver: pager, group_interval: 6h}")},

		{"test is silenced", "yes yes 0", "Test is muted by the silence 7" + butPage + "has no silence", func(s *setup) {
			s.silence("active", `deployment!="prod"`)
		}},
		{"only the pages are silenced", "no no 1", butPage + "is muted by the silence 7", func(s *setup) {
			s.silence("active", prod)
		}},
		{"retired deployment is silenced", "yes yes 0", same, func(s *setup) {
			s.pastGauges = append(s.pastGauges, s.series(api3+`deployment="old" __name__="`+gauge+`"`, 1, 1)...)
			s.silence("active", `deployment="old"`)
		}},
		{"silence of the test has ended", "yes yes 0", same, func(s *setup) { s.silence("expired", madeUp) }},
		{"test is inhibited", "yes yes 0", "Test is muted by entry 1 .*" + butPage + "has no inhibit", func(s *setup) {
			s.inhibit(mutesTest)
			s.hold("")
		}},
		{"test can be inhibited", "yes yes 0", "Test can be muted by entry 1", func(s *setup) { s.inhibit(mutesTest) }},
		{"only warnings are inhibited", "yes yes 0", same, func(s *setup) {
			s.inhibit("target_match: {severity: warning}")
			s.hold("")
		}},
	})
}

package doctor

func receiverRows() []row {
	routes := func(list string) func(*setup) { return func(s *setup) { s.routes(list) } }

	return []row{
		{"example's routes", "yes yes 0", `Missing goes to pager \(webhook\).\n.*Multiple goes to pager`, asShipped},
		{"no integration", "no no 1", "notifies nobody", func(s *setup) { s.alertmanager("receivers: [{name: pager}]") }},
		{"longest wait", "yes yes 0", "", routes("{group_wait: 15m}")},
		{"inherited wait", "no no 1", "group_wait of 16m", routes("{group_wait: 16m, routes: [{receiver: pager}]}")},
		{"first route wins", "no no 1", "group_wait", routes("{group_wait: 1h}, {receiver: pager}")},
		{"second route works", "yes yes 0", "", routes("{group_wait: 1h, continue: true}, {receiver: pager}")},
		{"muted times", "? ? 0", "time interval night", routes("{mute_time_intervals: [night]}")},
		{"active times", "? ? 0", "time interval day", routes("{active_time_intervals: [day]}")},
		{"times beside a wait", "? ? 0", "day", routes("{group_wait: 1h, continue: true}, {active_time_intervals: [day]}")},
	}
}

package dashboards_test

import "testing"

// Queries of the deployment's dashboard.
const (
	replicasSay, databaseSays  = "deployment.json: Replicas say: A", "deployment.json: Database says: A"
	replicasLine, databaseLine = "deployment.json: Leaders over time: A", "deployment.json: Leaders over time: B"
	whoLed                     = "deployment.json: Who led: A"
)

func held(values string) series { return lockSeries("leader_lock_held", values) }

// The tests in grafana-plugin/screens draw the common states. These are the rarer ones.
func TestPanelsInUnusualStates(t *testing.T) {
	t.Parallel()
	const vanished, standbysOnly = "deployment.json: Problems: G", "deployment.json: Problems: J"
	const hangs, outbox = "deployment.json: Problems: N", `{deployment="demo",instance="a",loop="outbox"}`
	batch := func(starts string) []series {
		return []series{{"plexsphere_background_loop_pass_start_timestamp_seconds" + outbox, starts}}
	}
	recovering := func(target, value string) series {
		return series{`leader_lock_database_in_recovery{deployment="demo",target="` + target + `"}`, value + "x60"}
	}
	runScenarios(t, scenario{
		name: "another deployment", want: map[string][]sample{replicasSay: nil},
		input: []series{{`plexsphere_background_leader{deployment="demo2",instance="a"}`, "1x60"}},
	}, scenario{
		name: "an HA pair scrapes", want: map[string][]sample{replicasSay: ofDemo(1)},
		input: []series{
			{`plexsphere_background_leader{deployment="demo",instance="a",prometheus="1"}`, "1x60"},
			{`plexsphere_background_leader{deployment="demo",instance="a",prometheus="2"}`, "1x60"},
		},
	}, scenario{
		name:  "a pod",
		input: []series{{`plexsphere_background_leader{deployment="demo",instance="10.0.0.7:9090",pod="api-x2x"}`, "1x60"}},
		want: map[string][]sample{
			"deployment.json: Who leads: A": named(`instance="api-x2x"`),
			"deployment.json: Leader: C":    named(`instance="api-x2x"`),
		},
	}, scenario{
		name: "a holder of the library", input: []series{holderIs("api/r1", "1x60")},
		want: map[string][]sample{whoLed: named(`holder="r1"`)},
	}, scenario{
		name: "a holder without a name", input: []series{holderIs("", "1x60")},
		want: map[string][]sample{whoLed: named(`holder="session without a name"`)},
	}, scenario{
		name: "a silent holder claims to lead",
		input: []series{
			claim("a", "1x60"), held("1x60"), holderIs("a", "1x60"), lockSeries("leader_lock_led", "0x60"),
			lockSeries("leader_lock_term_start_timestamp_seconds", "7x60"),
		},
		want: map[string][]sample{
			replicasSay: ofDemo(1), databaseSays: ofDemo(0), whoLed: nil, "deployment.json: New leader": nil,
		},
	}, scenario{
		name: "gone for 15 minutes", input: []series{claim("a", "1x44 stale")}, timeRange: "5m",
		want: map[string][]sample{vanished: ofDemo(1)},
	}, scenario{
		name: "gone for 7 hours", input: []series{claim("a", "1x44 stale")}, at: "8h",
		want: map[string][]sample{vanished: nil},
	}, scenario{
		name: "a renamed election", input: []series{claim("a", "1x60"), claimIn("old", "a", "1x44 stale")},
		want: map[string][]sample{vanished: nil},
	}, scenario{
		name: "a batch hangs", input: batch("0x60"),
		want: map[string][]sample{hangs: named(`deployment="demo",loop="outbox"`)},
	}, scenario{
		name: "a former leader keeps the start of its last run", want: map[string][]sample{hangs: nil},
		input: append(batch("0x60"), series{"plexsphere_background_loop_running" + outbox, "0x60"}),
	}, scenario{
		name: "parallel batches of five minutes", input: batch("-300+60x60"), want: map[string][]sample{hangs: nil},
	}, scenario{
		name: "a batch within its deadline", want: map[string][]sample{hangs: nil},
		input: append(batch("0x60"), series{"plexsphere_background_loop_timeout_seconds" + outbox, "7200x60"}),
	}, scenario{
		name: "only a hot standby", input: []series{recovering("t", "1")}, want: map[string][]sample{standbysOnly: ofDemo(1)},
	}, scenario{
		name: "a standby beside its primary", input: []series{recovering("t", "1"), recovering("u", "0")},
		want: map[string][]sample{standbysOnly: nil},
	}, scenario{
		name: "a leader for four fifths of the time", at: "4m",
		input: []series{{`background_leader:exactly_one:bool{deployment="demo"}`, "1 1 0 1 1"}},
		want:  map[string][]sample{"deployment.json: One leader, last 30 days: A": ofDemo(0.8)},
	})
}

func TestPanelsAddUpTheSumOfOnePort(t *testing.T) {
	t.Parallel()
	const problems, due = "deployment.json: Problems: ", "plexsphere_background_loop_due_timestamp_seconds"
	lost := func(metric, values string) series {
		return series{metric + `{deployment="demo",datname="unused",lock="background-leader"}`, values}
	}
	runScenarios(t, scenario{
		name: "two leaders",
		input: []series{
			claim("a", "2x60"), claim("b", "0x60"), lockSeries("leader_lock_led", "1x60"),
			{due + `{deployment="demo",instance="a",loop="mail"}`, "0x60"},
			lost("leader_lock_led", "0x60"), lost("leader_lock_led_seconds_total", "9x60"),
		},
		want: map[string][]sample{
			replicasSay: ofDemo(2), replicasLine: ofDemo(2), "deployment.json: Standbys: A": total(1),
			"deployment.json: Leader: C": {{`{instance="a"}`, 2}}, "deployment.json: Leaders over time: H": ofDemo(2),
			problems + "B": nil, problems + "C": ofDemo(0), problems + "F": nil, problems + "L": ofDemo(1, `loop="mail"`),
		},
	})
}

// The outage lasts from minute 51 to 54, so no step falls into it.
func TestTimelinesShowAnOutageBetweenTwoSteps(t *testing.T) {
	t.Parallel()
	const outage = "1x50 0x3 1x20"
	input := []series{
		claim("a", outage), claim("b", "0x75"), held(outage),
		{exporterUp, outage},
		{`background_leader:exactly_one:bool{deployment="demo"}`, outage},
		{`ALERTS{deployment="demo",alertname="BackgroundLeaderMissing",alertstate="firing"}`, "_x52 1 1 1 stale"},
	}
	broken := map[string][]sample{
		replicasLine: ofDemo(0), databaseLine: ofDemo(0), "deployment.json: Exporter: A": ofDemo(0, `target="t"`),
		"deployment.json: Alerts: A": named(`alertname="BackgroundLeaderMissing"`), "deployment.json: Alerts: B": nil,
	}
	healthy := map[string][]sample{
		replicasLine: ofDemo(1), databaseLine: ofDemo(1), "deployment.json: Exporter: A": ofDemo(1, `target="t"`),
		"deployment.json: Alerts: A": nil, "deployment.json: Alerts: B": total(0),
	}
	runScenarios(t,
		scenario{name: "7 days", input: input, timeRange: "7d", step: "5m", at: "55m", want: broken},
		scenario{name: "14 days", input: input, timeRange: "14d", step: "10m", want: broken},
		scenario{name: "the next step", input: input, timeRange: "14d", step: "10m", at: "70m", want: healthy},
		scenario{name: "a step without a scrape", input: input, step: "15s", at: "70m30s", want: healthy},
		scenario{
			name: "a handover", input: []series{claim("a", "1x54 0x5"), claim("b", "0x54 1x5")}, step: "10m",
			want: map[string][]sample{replicasLine: ofDemo(1)},
		},
		scenario{
			name: "two leaders", input: []series{claim("a", "1x56 0x3"), claim("b", "0x52 1x7")}, step: "10m",
			want: map[string][]sample{replicasLine: ofDemo(2)},
		},
	)
}

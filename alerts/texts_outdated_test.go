package alerts_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/alerts"
)

// Federation and some senders write no staleness markers, so a series stays visible for five minutes after its end. The
// texts are those of minute 20.
func TestTextsIgnoreWhatIsOverWithoutStalenessMarkers(t *testing.T) {
	t.Parallel()
	const always, formerly, since = "1x20", "1x18", "_x19 1 1"
	input := func(metric, labels, values string) string {
		return fmt.Sprintf("      - {series: '%s{deployment=\"prod\",%s}', values: '%s'}\n", metric, labels, values)
	}
	exporter := func(metric, instance, more, values string) string {
		return input(metric, fmt.Sprintf(`instance=%q,target="main"%s`, instance, more), values)
	}
	const lock = `,datname="app",lock="background-leader"`
	up := func(instance, values string) string { return exporter("leader_lock_up", instance, "", values) }
	held := func(instance, values string) string { return exporter("leader_lock_held", instance, lock, values) }
	holder := func(instance, name, values string) string {
		return exporter("leader_lock_holder_info", instance, lock+`,application_name="`+name+`"`, values)
	}
	sees := func(instance, name, values string) string {
		return up(instance, values) + held(instance, values) + holder(instance, name, values)
	}
	failing := func(instance, values string) string {
		return exporter("leader_exporter_poll_failures_total", instance, `,reason="connect"`, values)
	}
	job := func(schema, verdict, values string) string {
		return exporter("leader_job_state", "x", fmt.Sprintf(`,datname="app",loop="mail",schemaname=%q,verdict=%q`, schema,
			verdict), values)
	}
	replica := func(gauge, values string) string {
		return input("plexsphere_background_leader"+gauge, `instance="api-1"`, values)
	}
	const noLeader, twoLeaders, overdue = "BackgroundLeaderMissing", "BackgroundLeaderMultiple", "BackgroundLoopOverdue"
	const claims = "twice. Claiming to lead: api-1, api-2."
	none, two := replica("", "0x20"), replica("", always)+input("plexsphere_background_leader", `instance="api-2"`, always)
	for _, test := range []struct{ name, alert, series, end string }{
		{
			"a new holder", twoLeaders,
			two + up("x", always) + held("x", always) + holder("x", "api-1", "1x19") + holder("x", "api-2", "_x20 1"),
			claims + " The lock is held by api-2.",
		},
		{
			"a free lock", noLeader, none + up("x", always) + held("x", "1x18 0 0") + holder("x", "api-1", formerly),
			"scrapes: 1. The lock is free.",
		},
		{
			"a server that is down", noLeader,
			none + up("x", "1x18 0 0") + held("x", formerly) + holder("x", "api-1", formerly) + failing("x", "0x18 9 18"),
			"scrapes: 1. The exporter cannot ask the database (reason: connect).",
		},
		{
			"a free lock on a server that has become a standby", noLeader, none + up("x", always) + held("x", "0x18"),
			"scrapes: 1.",
		},
		{
			"a new exporter", twoLeaders, two + sees("x", "api-1", formerly) + sees("y", "api-2", since),
			claims + " The lock is held by api-2.",
		},
		{
			"a new exporter that can log in", noLeader,
			none + up("x", "0x18") + failing("x", "0+9x18") + sees("y", "psql", since), "scrapes: 1. The lock is held by psql.",
		},
		{
			"a second exporter that cannot log in", twoLeaders, two + sees("x", "api-1", "1x19") + up("y", "0x20"),
			claims + " The lock is held by api-1.",
		},
		{
			"two exporters that see one holder", twoLeaders, two + sees("x", "api-1", always) + sees("y", "api-1", always),
			claims + " The lock is held by api-1.",
		},
		{
			"a split brain with an exporter on each server", twoLeaders,
			two + sees("x", "api-1", "1x19") + sees("y", "api-2", always),
			claims + " Database app, target main, exporter x: The lock is held by api-1. " +
				"Database app, target main, exporter y: The lock is held by api-2.",
		},
		{
			"a split brain with a target for each server, after a change of leader", twoLeaders,
			two + sees("x", "api-1", always) + strings.ReplaceAll(
				up("x", always)+held("x", always)+holder("x", "api-3", "1x19")+holder("x", "api-2", "_x20 1"), "main", "new"),
			claims + " Database app, target main, exporter x: The lock is held by api-1. " +
				"Database app, target new, exporter x: The lock is held by api-2.",
		},
		{
			"two leaders and a free lock", twoLeaders, two + up("x", always) + held("x", "0x20"),
			claims + " The lock is free.",
		},
		{"late samples", twoLeaders, two + sees("x", "api-1", formerly), claims + " The lock is held by api-1."},
		{"an exporter that is gone", twoLeaders, two + sees("x", "api-1", "1x17"), claims},
		{
			"a replica that waits", noLeader, none + replica("_waiting", "1x19"),
			"scrapes: 1. api-1 has the lock, but waits for a transaction of an earlier leader.",
		},
		{"a replica that waited", noLeader, none + replica("_waiting", formerly), "scrapes: 1."},
		{
			"a new verdict and a removed job", overdue,
			up("x", always) + job("a", "overdue", always) + job("b", "ok", formerly) + job("b", "paused", since) +
				job("c", "ok", formerly),
			"allows. In database app, schema a, the exporter calls the job overdue. " +
				"In database app, schema b, the exporter calls the job paused.",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			out := firingAlerts(t, rulesFor(t, alerts.Params{}, test.alert), test.alert, test.series)
			if !strings.Contains(out, test.end+`"`) {
				t.Errorf("want a description that ends with\n%s\ngot\n%s", test.end, out)
			}
		})
	}
}

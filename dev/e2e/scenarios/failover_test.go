//go:build long

package scenarios_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// The clients list both servers. After a failover, the first one starts again as a primary, and they return to it.
func returningPrimary() scenario {
	const alert = "BackgroundLeaderOnOldPrimary"
	var promoted *pgserver.Server

	return scenario{
		name: "returned", ownServer: true, weight: 2,
		alerts: []expected{{
			alert, "critical",
			map[string]string{
				"target": "returned", "datname": "returned", "system_identifier": "*", "server_addr": "*", "old_timeline": "1",
			},
			"The leader of deployment returned works on an old primary.",
			"For at least 8s, the lock of deployment returned has been held on an old primary: server 127.0.0.1:",
		}},
		may: []string{
			"BackgroundLeaderMissing", "BackgroundLeaderMultiple", "BackgroundLeaderPhantom", "BackgroundLeaderGap",
			"BackgroundLeaderOverlap", "BackgroundLeaderFlapping",
		},
		inject: func(t *testing.T, d *testDeployment) {
			promoted = pgtest.Standby(t, d.server, pgserver.Options{})
			d.DSN = withSecondServer(d.DSN, d.server, promoted)
			d.replace(t)
			d.watch(t, withSecondServer(d.Watched, d.server, promoted))

			must(t, d.server.Stop(pgserver.Fast))
			must(t, promoted.Promote(t.Context()))
			d.awaitAnswer(t, `leader_lock_timeline{deployment="returned"} == 2 and on (deployment) leader_lock_led == 1`)

			must(t, d.server.Start(t.Context()))
		},
		heal: func(t *testing.T, d *testDeployment) {
			text := d.updatesOf(d.Name, alert)[0].Annotations["description"]
			for _, want := range []string{
				fmt.Sprintf("old primary: server 127.0.0.1:%d,", d.server.Port()),
				fmt.Sprintf("Timeline 2 was seen on server 127.0.0.1:%d ", promoted.Port()),
			} {
				if !strings.Contains(text, want) {
					t.Errorf("no %q in %q", want, text)
				}
			}

			d.consult(t, alert, "leader_lock_timeline", `,"1"]`)
			must(t, d.server.Stop(pgserver.Fast))
			d.awaitAnswer(t, d.fill(t, commandWith(t, alert, "leader_lock_timeline"))+" == 2")
		},
	}
}

func withSecondServer(dsn string, first, second *pgserver.Server) string {
	address := fmt.Sprint("127.0.0.1:", first.Port())

	return strings.Replace(dsn, address, fmt.Sprint(address, ",127.0.0.1:", second.Port()), 1) +
		"&target_session_attrs=read-write&connect_timeout=1"
}

package main

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// BenchmarkDoctor runs the command on 200 healthy deployments, and compares its CPU time with that for a single one.
func BenchmarkDoctor(b *testing.B) {
	program := filepath.Join(rig.Commands(b), "leader-exporter")
	exporter := serveExporterPage(b, program)

	var requests atomic.Int64
	counted := func(address string) string {
		return serveHandler(b, func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			forward(w, r, address)
		})
	}

	manager := rig.Alertmanager(b, routesOfTeams(freeAddress(b)))
	servers := map[int]string{}
	for _, size := range []int{1, 200} {
		servers[size] = counted(startFleet(b, size, exporter, manager.Address))
	}
	managerFlag := "--alertmanager.url=http://" + counted(manager.Address)

	// Ten minutes of scrapes every 15 seconds have as many samples.
	enough := url.QueryEscape("min(count_over_time(plexsphere_background_leader[10m])) >= 40")
	pgtest.Eventually(b, 10*time.Minute, "each gauge has 40 samples", func() (bool, string) {
		time.Sleep(time.Second)
		answer, _ := get(b.Context(), "http://"+servers[200]+"/api/v1/query?query="+enough)
		return strings.Contains(answer, `"value"`), answer
	})

	cpu := map[int]float64{}
	for b.Loop() {
		for _, size := range []int{1, 200} {
			requests.Store(0)
			cmd := exec.Command(program, "doctor", "--replicas=3", "--prometheus.url=http://"+servers[size], managerFlag)
			out, err := cmd.CombinedOutput()
			if err != nil || strings.Count(string(out), "yes.") != 2*size {
				b.Fatalf("%v\n%s", err, out)
			}
			cpu[size] += (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
		}
	}

	b.ReportMetric(float64(requests.Load()), "requests")
	b.ReportMetric(cpu[200]/float64(b.N), "cpu-s")
	b.ReportMetric(cpu[200]/cpu[1], "x-one-deployment")
}

// routesOfTeams returns 50 regex routes, each for four deployments. Their group_interval makes doctor ask for the
// alerts of each receiver.
func routesOfTeams(pager string) string {
	var routes, receivers strings.Builder
	for n := range 50 {
		fmt.Fprintf(&routes, `{matchers: ['deployment=~"d(%d|%d|%d|%d)"'], receiver: team%[1]d},`, n, n+50, n+100, n+150)
		fmt.Fprintf(&receivers, "{name: team%d, webhook_configs: [{url: 'http://%s'}]},", n, pager)
	}

	return fmt.Sprintf(`
route: {receiver: team0, group_by: [deployment], group_interval: 30m, routes: [%s]}
receivers: [%s]`, &routes, &receivers)
}

// serveExporterPage repeats the metrics of an exporter that sees a leader, which is cheaper than 200 exporters.
func serveExporterPage(b *testing.B, program string) (address string) {
	db := pgtest.Database(b)
	if _, err := db.Connect(b).Exec(b.Context(), "SELECT pg_advisory_lock(42)"); err != nil {
		b.Fatal(err)
	}

	cmd := exec.Command(program)
	cmd.Env = append(os.Environ(),
		"LEADER_EXPORTER_DSN="+db.DSN, "LEADER_EXPORTER_KEY=42", "LEADER_EXPORTER_CHECK_INTERVAL=none")
	exporter := rig.Serve(b, cmd)

	var page string
	pgtest.Eventually(b, patience, "the exporter sees the leader", func() (bool, string) {
		page, _ = get(b.Context(), "http://"+exporter.Address+"/metrics")
		return strings.Contains(page, "leader_lock_holder_info{"), page
	})

	return serveHandler(b, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, page) })
}

// startFleet starts a Prometheus with the shipped rules. Each deployment has three replicas and an exporter.
func startFleet(b *testing.B, size int, exporter, manager string) (address string) {
	rules, err := alerts.Rules(alerts.Params{})
	if err != nil {
		b.Fatal(err)
	}

	var targets strings.Builder
	standby := serveGauge(b, "GAUGE 0")
	for i, target := range []string{exporter, serveGauge(b, "GAUGE 1"), standby, standby} {
		for n := range size {
			fmt.Fprintf(&targets, "{targets: [%q], labels: {deployment: d%d, instance: d%[2]d-%d}},", target, n, i)
		}
	}

	return startPrometheus(b, fmt.Sprintf(`
rule_files: [%q]
alerting: {alertmanagers: [{static_configs: [{targets: [%q]}]}]}
scrape_configs: [{job_name: all, scrape_interval: 4s, static_configs: [%s]}]`,
		saveYAML(b, string(rules)), manager, &targets))
}

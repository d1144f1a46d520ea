package main

import (
	"net/http"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/alerts"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

func TestDoctorCommandOfTheManualAnswersYesTwice(t *testing.T) {
	t.Parallel()
	pager := serveHandler(t, func(http.ResponseWriter, *http.Request) {})
	alertmanager := rig.Alertmanager(t, strings.ReplaceAll(alerts.AlertmanagerExample(), "127.0.0.1:9099", pager))

	prometheus := startPrometheus(t, monitoring{
		"RULES": quickPages(t), "MANAGER": alertmanager.Address,
		"LEADER": serveGauge(t, "GAUGE 1"), "SECOND": serveGauge(t, "GAUGE 0"), "THIRD": serveGauge(t, "GAUGE 0"),
	}.expand(`
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: ["$RULES"]
alerting: {alertmanagers: [{static_configs: [{targets: [$MANAGER]}]}]}
scrape_configs:
  - {job_name: api, static_configs: [{targets: [$LEADER, $SECOND, $THIRD], labels: {deployment: prod}}]}
`))

	const command = "leader-exporter doctor --prometheus.url=http://localhost:9090"
	flags := strings.TrimSpace(strings.TrimPrefix(manual.Block(t, "sh", command+" --deployment"), command))
	awaitDoctor(t, "--prometheus.url=http://"+prometheus+" "+flags, 0, `no leader: yes\. Page for two leaders: yes\.`)
}

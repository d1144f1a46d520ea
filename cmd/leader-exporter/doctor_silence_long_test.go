//go:build long

package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// Three Prometheus servers share an Alertmanager, and all their replicas vanish.
func TestLongDoctorPrintsMatchersThatMuteOnlyItsPage(t *testing.T) {
	t.Parallel()
	var isGone atomic.Bool
	leader := serveGauge(t, "GAUGE 1")
	m := monitoring{
		"RULES": quickPages(t), "MANAGER": rig.Alertmanager(t, startPager(t).routes).Address,
		"API": serveHandler(t, func(w http.ResponseWriter, r *http.Request) {
			if isGone.Load() {
				w.WriteHeader(http.StatusBadGateway)
			} else {
				forward(w, r, leader)
			}
		}),
	}

	start := func(externalLabels, moreTargets string) (flags string) {
		return "--prometheus.url=http://" + startPrometheus(t, m.expand(`
global: {scrape_interval: 1s, evaluation_interval: 1s, external_labels: {replica: a, `+externalLabels+`}}
rule_files: ["$RULES"]
alerting:
  alertmanagers: [{static_configs: [{targets: [$MANAGER]}]}]
  alert_relabel_configs: [{action: labeldrop, regex: replica}]
scrape_configs: [{job_name: api, static_configs: [{targets: [$API]}, `+moreTargets+`]}]`))
	}
	eu := start("cluster: eu", `{targets: [$API], labels: &odd {deployment: "Bob's \"a, b\" \\ *"}},
    {targets: [$API], labels: {<<: *odd, election: mail}}`)
	us := start("cluster: us", "")
	shop := start("deployment: shop", "")

	const odd, unlabelled = `Bob's "a, b" \ *`, "(no deployment label)"
	pages := []struct{ flags, title, page string }{
		{eu, unlabelled, "eu//"},
		{eu, fmt.Sprintf("{deployment=%q}", odd), "eu/" + odd + "/"},
		{eu, fmt.Sprintf(`{deployment=%q, election="mail"}`, odd), "eu/" + odd + "/mail"},
		{shop, unlabelled, "/shop/"},
		{us, unlabelled, "us//"},
	}

	var all, silenced []string
	for _, p := range pages {
		awaitDoctor(t, p.flags, 0, regexp.QuoteMeta(p.title)+"\n[^{]*Only \\S+ publishes the gauge")
		all = append(all, p.page)
	}

	isGone.Store(true)
	awaitPages(t, m["MANAGER"], "--active", all)

	for _, p := range pages {
		matchers := awaitDoctor(t, p.flags, 1, regexp.QuoteMeta(p.title)+"\n[^{]*?with all of (.*?) as matchers")[1]
		pasted := m.expand("amtool --alertmanager.url=http://$MANAGER silence add -a me -c why ") + matchers
		if out, err := exec.CommandContext(t.Context(), "sh", "-c", pasted).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", pasted, err, out)
		}

		silenced = append(silenced, p.page)
		awaitPages(t, m["MANAGER"], "--silenced", silenced)
	}

	awaitDoctor(t, eu, 0, "fires, but is silenced")
}

// awaitPages waits until exactly these pages for no leader are in that state. Each is "CLUSTER/DEPLOYMENT/ELECTION".
func awaitPages(t *testing.T, manager, state string, want []string) {
	t.Helper()
	pgtest.Eventually(t, 12*patience, fmt.Sprintf("the pages with %s are %q", state, want), func() (bool, string) {
		out, err := exec.CommandContext(t.Context(), "amtool", "--alertmanager.url=http://"+manager,
			"alert", "query", state, "--output=json", "alertname=BackgroundLeaderMissing").Output()
		var alerts []struct{ Labels map[string]string }
		if err != nil || json.Unmarshal(out, &alerts) != nil {
			return false, fmt.Sprint(string(out), err)
		}

		var got []string
		for _, a := range alerts {
			got = append(got, a.Labels["cluster"]+"/"+a.Labels["deployment"]+"/"+a.Labels["election"])
		}
		slices.Sort(got)

		return slices.Equal(got, slices.Sorted(slices.Values(want))), fmt.Sprintf("%q", got)
	})
}

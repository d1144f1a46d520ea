package doctor

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// teams is an Alertmanager in which each of 60 deployments has its own receiver, with a long group_interval. The first
// ten also have an inhibit rule.
type teams struct {
	address  *url.URL
	requests atomic.Int32
	isStrict atomic.Bool // about the length of an address
	isDown   atomic.Bool // for the list of alerts
}

const teamCount = 60

func startTeams(t *testing.T) *teams {
	var routes, receivers, inhibitions strings.Builder
	for i := range teamCount {
		fmt.Fprintf(&routes, "{match: {deployment: d%d}, receiver: 'team (%[1]d)'},", i)
		fmt.Fprintf(&receivers, "{name: 'team (%d)', webhook_configs: [{url: 'http://127.0.0.1:1'}]},", i)
	}
	for i := range 10 {
		fmt.Fprintf(&inhibitions, "{source_match: {alertname: Mutes%d}, target_match: {deployment: d%[1]d}},", i)
	}

	manager := rig.Alertmanager(t, fmt.Sprintf(`
route: {receiver: nobody, group_by: [deployment], group_wait: 15m, group_interval: 30m, routes: [%s]}
receivers: [%s {name: nobody}]
inhibit_rules: [%s]`, &routes, &receivers, &inhibitions))

	all := new(teams)
	forward := httputil.NewSingleHostReverseProxy(serverOf(manager).Address)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("receiver") {
			all.requests.Add(1)
		}

		switch {
		case all.isDown.Load() && r.URL.Path == "/api/v2/alerts":
			w.WriteHeader(http.StatusBadGateway)
		case all.isStrict.Load() && len(r.RequestURI) > 500:
			w.WriteHeader(http.StatusRequestURITooLong)
		default:
			forward.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(proxy.Close)
	all.address, _ = url.Parse(proxy.URL)

	return all
}

func (all *teams) fire(t *testing.T, labels, description string) {
	t.Helper()
	body, _ := json.Marshal([]map[string]any{
		{"labels": labelsOf(labels), "annotations": map[string]string{"description": description}},
	})

	response, err := http.Post(all.address.String()+"/api/v2/alerts", "application/json", bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		t.Fatal(response.Status)
	}
}

// answers returns the answer for no leader of each deployment that the flag selects.
func (all *teams) answers(t *testing.T, rules []rule, flag string) map[string]string {
	t.Helper()
	s := healthy(t, rules)
	s.Deployment = flag
	for i := range teamCount {
		s.replica(fmt.Sprintf(`deployment="d%d" job="api" instance="d%[1]d"`, i), 1, 1)
	}

	s.routing, s.routingErr = readRouting(t.Context(), Server{Address: all.address})
	if s.routingErr != nil {
		t.Fatal(s.routingErr)
	}

	s.index = newIndexes(&s.facts)
	elections := findElections(&s.facts)
	s.readHeldAlerts(t.Context(), elections)

	answers := map[string]string{}
	for _, r := range judgeAll(&s.facts, elections).Elections {
		answers[string(r.Labels["deployment"])] = r.NoLeader
	}

	return answers
}

func TestDeploymentGetsTheSameAnswerAloneAndAmongOthers(t *testing.T) {
	t.Parallel()
	rules := shippedRules(t)
	all := startTeams(t)

	require := func(when string, want map[string]string) {
		t.Helper()
		together := all.answers(t, rules, "")
		for name, answer := range want {
			if alone := all.answers(t, rules, name)[name]; alone != answer || together[name] != answer {
				t.Errorf("%s, %s gets %q alone and %q among others, want %q", when, name, alone, together[name], answer)
			}
		}
	}

	all.answers(t, rules, "")
	if n := all.requests.Load(); n != 2 {
		t.Errorf("%d requests for the alerts of %d receivers, want 2", n, teamCount)
	}

	all.fire(t, `alertname="Mutes9"`, "")
	all.fire(t, `alertname="DiskFull" deployment="d59"`, "")
	require("beside other alerts", map[string]string{"d9": "no", "d8": "not checked", "d59": "no", "d58": "yes"})

	all.isStrict.Store(true)
	require("behind a strict proxy", map[string]string{"d10": "yes"})
	all.isStrict.Store(false)

	all.fire(t, `alertname="Verbose" deployment="d57"`, strings.Repeat(",", maxValues+1))
	require("beside too large an answer", map[string]string{"d57": "not checked", "d59": "no", "d58": "yes"})

	all.isDown.Store(true)
	require("while requests fail", map[string]string{"d9": "not checked", "d59": "not checked", "d58": "not checked"})
}

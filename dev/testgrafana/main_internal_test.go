package main

import (
	"context"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func TestShippedDashboardsPassWithoutPictures(t *testing.T) {
	shipped := routes{}
	for route, file := range map[string]string{getFleet: "fleet.json", getDeployment: "deployment.json"} {
		model, err := os.ReadFile("../../dashboards/" + file)
		if err != nil {
			t.Fatal(err)
		}
		shipped[route] = reply(200, `{"dashboard":`+string(model)+`}`)
	}

	code, out := verdict(t.Context(), t, 0, shipped)
	if code != 0 || !strings.Contains(out, "pictures may be missing: POST /login") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

func TestEachFailureNamesTheRequestAndQuotesTheAnswer(t *testing.T) {
	const keepsLast = `{"state":"Normal (Error, KeepLast)","annotations":{"Error":"too many samples"}}`
	for name, c := range map[string]struct {
		changes routes
		want    []string
	}{
		"no plugin": {
			routes{getPlugin: reply(404, `{"messageId":"plugin.notRegistered"}`)},
			[]string{getPlugin, "plugin.notRegistered"},
		},
		"unhealthy source": {
			routes{getPrometheus: reply(200, `{"status":"UNKNOWN"}`)},
			[]string{getPrometheus, "UNKNOWN"},
		},
		"a page instead of JSON": {
			routes{getRules: reply(200, "<html>")},
			[]string{getRules, "<html>"},
		},
		"a field of another type": {
			routes{getRules: reply(200, `{"data":[7]}`)},
			[]string{getRules, `{"data":[7]}`},
		},
		"no dashboard, and another in a new format": {
			routes{getFleet: reply(404, `{"message":"gone"}`), getLeaders: reply(200, `{"spec":{}}`)},
			[]string{getFleet, "gone", getLeaders, `{"spec":{}}`},
		},
		"no queries": {
			routes{getFleet: reply(200, `{"dashboard":{"panels":[{"title":"Who leads"}]}}`)},
			[]string{getFleet, `{"title":"Who leads"}`},
		},
		"failing query in a collapsed row": {
			routes{getDeployment: board("prometheus", "up", "broken")},
			[]string{postQuery, `deployment, panel "Hidden"`, `"expr":"broken"`, "parse error"},
		},
		"only a constant has data": {
			routes{getFleet: board("prometheus", "nothing", "vector(1)")},
			[]string{postQuery, "no data", `"values":[]`},
		},
		"new variable": {
			routes{getFleet: board("prometheus", "up", "${region:regex}")},
			[]string{"no value for the variable region"},
		},
		"no rules": {
			routes{getRules: reply(200, `{"data":{"groups":[]}}`)},
			[]string{getRules, "leader-missing is missing", "BackgroundLeaderMissing is missing", `"groups":[]`},
		},
		"rule without an evaluation": {
			routes{getRules: rules(led, quiet, "")},
			[]string{getRules, "Other was never evaluated"},
		},
		"failing rule that keeps its state": {
			routes{getRules: rules(led, quiet, keepsLast)},
			[]string{getRules, "Other fails", "too many samples"},
		},
		"plugin's rule without a lock": {
			routes{getRules: rules(`{"state":"Normal"}`, quiet, quiet)},
			[]string{getRules, "leader-missing sees no leader"},
		},
		"false pages": {
			routes{getRules: rules(`{"state":"Alerting","labels":{"lock":"a"}}`, `{"state":"Pending"}`, quiet)},
			[]string{getRules, "leader-missing sees no leader", "BackgroundLeaderMissing sees no leader", "Pending"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			code, out := verdict(t.Context(), t, 0, c.changes)
			for _, want := range c.want {
				if code != 1 || !strings.Contains(out, want) {
					t.Errorf("exit code %d; want 1 and %q:\n%s", code, want, out)
				}
			}
		})
	}
}

func TestRulesMayFailWhileTheDemoStarts(t *testing.T) {
	answers := []http.HandlerFunc{
		reply(500, "{}"),
		rules("", "", ""),
		rules(`{"state":"Pending (Error)"}`, quiet, quiet),
		rules(led, quiet, `{"state":"Alerting"}`), // a warning about the demo is no fault of Grafana
	}
	var requests atomic.Int32
	next := func(w http.ResponseWriter, r *http.Request) { answers[min(requests.Add(1), 4)-1](w, r) }

	code, out := verdict(t.Context(), t, time.Minute, routes{getRules: http.HandlerFunc(next)})
	if code != 0 || requests.Load() != 4 {
		t.Errorf("exit code %d after %d requests:\n%s", code, requests.Load(), out)
	}
}

func TestInterruptEndsTheWaitForRules(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	interrupt := func(http.ResponseWriter, *http.Request) { cancel() }

	if code, out := verdict(ctx, t, time.Hour, routes{getRules: http.HandlerFunc(interrupt)}); code != 1 {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

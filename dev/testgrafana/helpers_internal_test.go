package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/cleanenv"
)

func TestMain(m *testing.M) { cleanenv.Main(m) }

const (
	getPrometheus = "GET /api/datasources/uid/prometheus/health"
	getPlugin     = "GET /api/datasources/uid/leader/health"
	getFleet      = "GET /api/dashboards/uid/plexsphere-leader-fleet"
	getDeployment = "GET /api/dashboards/uid/plexsphere-leader-deployment"
	getLeaders    = "GET /api/dashboards/uid/plexsphere-leaders"
	getRules      = "GET /api/prometheus/grafana/api/v1/rules"
	postQuery     = "POST /api/ds/query"

	quiet = `{"state":"Normal (NoData)"}`
	led   = `{"state":"Normal","labels":{"lock":"background-leader"}}`
)

// routes are the answers of a stand-in for Grafana. They follow Grafana's manual and source, and are no recording.
type routes map[string]http.Handler

// verdict runs the program against a healthy stand-in with some changes. That has no pages, so no browser starts.
func verdict(ctx context.Context, t *testing.T, patience time.Duration, changes routes) (code int, output string) {
	t.Helper()
	mux := http.NewServeMux()
	for route, healthy := range (routes{
		getPrometheus: reply(200, `{"status":"OK"}`),
		getPlugin:     reply(200, `{"status":"OK"}`),
		getFleet:      board("prometheus", "up", "nothing"),
		getDeployment: board("prometheus", "up", "nothing"),
		getLeaders:    board("plexsphere-leader-datasource", "$target $database $lock", "nothing"),
		getRules:      rules(led, quiet, quiet),
		postQuery:     http.HandlerFunc(answerQuery),
	}) {
		mux.Handle(route, cmp.Or(changes[route], healthy))
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "admin" || password != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		mux.ServeHTTP(w, r)
	}))
	defer server.Close()

	env := map[string]string{
		"GRAFANA_URL": server.URL, "GRAFANA_PASSWORD": "secret", "LEADER_EXPORTER_ARTEFACTS": t.TempDir(),
	}
	var out strings.Builder
	code = run(ctx, func(name string) string { return env[name] }, patience, &out)
	return code, out.String()
}

func reply(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		io.WriteString(w, body)
	}
}

// board answers with a dashboard that has one query for the leader, and one in a collapsed row.
func board(kind, leader, hidden string) http.HandlerFunc {
	const format = `{"title":%q,"targets":[{"refId":"A","datasource":{"type":%q,"uid":"${datasource}"},"expr":%q}]}`
	return reply(200, fmt.Sprintf(`{"dashboard":{"panels":[%s,{"type":"row","collapsed":true,"panels":[%s]}]}}`,
		fmt.Sprintf(format, "Who leads", kind, leader), fmt.Sprintf(format, "Hidden", kind, hidden)))
}

// rules answers with three rules that have the given alerts.
func rules(plugin, prometheus, other string) http.HandlerFunc {
	return reply(200, fmt.Sprintf(`{"data":{"groups":[
		{"rules":[{"uid":"leader-missing","health":"ok","alerts":[%s]}]},
		{"rules":[
			{"uid":"BackgroundLeaderMissing","health":"ok","alerts":[%s]},
			{"uid":"Other","health":"ok","alerts":[%s]}
		]}
	]}}`, plugin, prometheus, other))
}

// answerQuery finds data for each expression but "nothing" and "broken".
func answerQuery(w http.ResponseWriter, r *http.Request) {
	var request struct {
		From, To string
		Queries  []struct {
			Expr       string
			Datasource struct{ Type, UID string }
		}
	}
	err := json.NewDecoder(r.Body).Decode(&request)
	if err != nil || r.Header.Get("Content-Type") != "application/json" || len(request.Queries) == 0 {
		reply(400, `{"message":"bad request data"}`)(w, r)
		return
	}

	query := request.Queries[0]
	types := map[string]string{"prometheus": "prometheus", "leader": "plexsphere-leader-datasource"}
	switch kind, exists := types[query.Datasource.UID]; {
	case !exists || kind != query.Datasource.Type:
		reply(404, `{"message":"Data source not found"}`)(w, r)
	case query.Expr == "broken":
		reply(400, `{"results":{"A":{"error":"parse error"}}}`)(w, r)
	case query.Expr == "nothing" || request.From == "" || request.To == "":
		reply(200, `{"results":{"A":{"frames":[{"data":{"values":[]}},{"data":{"values":[[],[]]}}]}}}`)(w, r)
	default:
		reply(200, `{"results":{"A":{"frames":[{"data":{"values":[[1],[1]]}}]}}}`)(w, r)
	}
}

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
)

// leaderPanel is on each dashboard, and its first query must find data. Other queries prove less, because many look for
// faults or return a constant.
const leaderPanel = "Who leads"

// variable matches a variable of a dashboard, which only a browser replaces. The server replaces those with $__.
var variable = regexp.MustCompile(`\$\{?[a-zA-Z]\w*`)

// dashboard is a provisioned dashboard, with all its rows open.
type dashboard struct {
	uid    string
	model  map[string]any
	panels []panel
}

type panel struct {
	Title   string
	Targets []json.RawMessage
	GridPos struct{ Y, H int64 }
}

// load reads a dashboard from the server.
func (g *grafana) load(ctx context.Context, uid string) (dashboard, error) {
	var answer struct{ Dashboard map[string]any }
	e, err := g.ask(ctx, http.MethodGet, "/api/dashboards/uid/"+uid, nil, &answer)
	if err != nil {
		return dashboard{}, err
	}
	if answer.Dashboard["panels"] == nil {
		return dashboard{}, e.failure("the dashboard has no panels")
	}

	d := dashboard{uid: uid, model: answer.Dashboard}
	expandRows(d.model)
	panels, err := json.Marshal(d.model["panels"])
	if err := errors.Join(err, json.Unmarshal(panels, &d.panels)); err != nil {
		return dashboard{}, e.failure(err.Error())
	}
	if !slices.ContainsFunc(d.panels, func(p panel) bool { return p.Title == leaderPanel && len(p.Targets) > 0 }) {
		return dashboard{}, e.failure(fmt.Sprintf("no panel %q has a query", leaderPanel))
	}
	return d, nil
}

// expandRows opens the collapsed rows of a dashboard, because Grafana does not load their panels.
func expandRows(content map[string]any) {
	var expanded []any
	panels, _ := content["panels"].([]any)
	for _, p := range panels {
		expanded = append(expanded, p)
		row, _ := p.(map[string]any)
		if hidden, ok := row["panels"].([]any); ok {
			expanded = append(expanded, hidden...)
			row["collapsed"], row["panels"] = false, []any{}
		}
	}
	content["panels"] = expanded
}

// checkQueries sends each query of the panels to the data source with the given UID.
func (g *grafana) checkQueries(ctx context.Context, d dashboard, source string) (wrong error) {
	values := strings.NewReplacer(
		"${datasource}", source,
		"${deployment:regex}", "demo",
		"${lock:regex}", "background-leader",
		"${check_interval}", "5",
		"$target", "demo",
		"$database", "plexsphere",
		"$lock", "background-leader",
	)
	for _, p := range d.panels {
		for i, target := range p.Targets {
			if ctx.Err() != nil {
				return errors.Join(wrong, ctx.Err())
			}

			body := `{"from":"now-5m","to":"now","queries":[` + values.Replace(string(target)) + `]}`
			needsData := p.Title == leaderPanel && i == 0
			if err := g.checkQuery(ctx, body, needsData); err != nil {
				wrong = errors.Join(wrong, fmt.Errorf("%s, panel %q: %w\n  request body: %s", d.uid, p.Title, err, body))
			}
		}
	}
	return wrong
}

// checkQuery sends one query. If that fails, Grafana's status is not 200.
func (g *grafana) checkQuery(ctx context.Context, body string, needsData bool) error {
	if name := variable.FindString(body); name != "" {
		return fmt.Errorf("dev/testgrafana/dashboard.go has no value for the variable %s", strings.TrimLeft(name, "${"))
	}

	var answer struct {
		Results map[string]struct {
			Frames []struct{ Data struct{ Values [][]any } }
		}
	}
	e, err := g.ask(ctx, http.MethodPost, "/api/ds/query", json.RawMessage(body), &answer)
	if err != nil || !needsData {
		return err
	}

	for _, result := range answer.Results {
		for _, frame := range result.Frames {
			if columns := frame.Data.Values; len(columns) > 0 && len(columns[0]) > 0 {
				return nil
			}
		}
	}
	return e.failure("the query finds no data")
}

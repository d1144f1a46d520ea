package dashboards_test

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/dashboards"
)

// files returns the names of the dashboard files.
func files() []string { return []string{"fleet.json", "deployment.json"} }

// board has the fields of a dashboard that the tests read.
type board struct {
	file          string
	UID           string  `json:"uid"`
	ID            *int64  `json:"id"`
	SchemaVersion int     `json:"schemaVersion"`
	Panels        []panel `json:"panels"`
	Templating    struct {
		List []variable `json:"list"`
	} `json:"templating"`
	Annotations struct {
		List []annotation `json:"list"`
	} `json:"annotations"`
}

type panel struct {
	ID          int    `json:"id"`
	Type        string `json:"type"`
	Title       string `json:"title"`
	Description string `json:"description"`
	Interval    string `json:"interval"`
	GridPos     struct{ X, Y, W, H int }
	Panels      []panel  `json:"panels"` // of a collapsed row
	Targets     []target `json:"targets"`
	FieldConfig struct {
		Defaults field `json:"defaults"`
	} `json:"fieldConfig"`
	Transformations []transformation `json:"transformations"`
}

type transformation struct {
	ID      string `json:"id"`
	Options struct {
		RenameByName map[string]string `json:"renameByName"`
	} `json:"options"`
}

type target struct {
	RefID        string `json:"refId"`
	Expr         string `json:"expr"`
	LegendFormat string `json:"legendFormat"`
	Format       string `json:"format"`
	Interval     string `json:"interval"`
	Instant      bool   `json:"instant"`
	Range        bool   `json:"range"`
}

type field struct {
	Unit    string `json:"unit"`
	NoValue string `json:"noValue"`
}

type variable struct {
	Name       string `json:"name"`
	Type       string `json:"type"`
	Query      string `json:"query"`
	Regex      string `json:"regex"`
	Multi      bool   `json:"multi"`
	IncludeAll bool   `json:"includeAll"`
	Current    struct {
		Value string `json:"value"`
	} `json:"current"`
	AllValue string `json:"allValue"`
}

type annotation struct {
	Name string `json:"name"`
	Expr string `json:"expr"`
}

// boards returns the dashboards of the JSON files.
func boards(tb testing.TB) []board {
	tb.Helper()
	var all []board
	embedded, err := dashboards.Files()
	if err != nil {
		tb.Fatal(err)
	}
	for _, name := range files() {
		b := board{file: name}
		if err := json.Unmarshal(embedded[name], &b); err != nil {
			tb.Fatalf("%s: %v", name, err)
		}
		var expanded []panel
		for _, p := range b.Panels {
			expanded = append(append(expanded, p), p.Panels...)
		}
		b.Panels = expanded
		all = append(all, b)
	}
	return all
}

// charts returns the panels without the rows.
func (b board) charts() []panel {
	var charts []panel
	for _, p := range b.Panels {
		if p.Type != "row" {
			charts = append(charts, p)
		}
	}
	return charts
}

// isList reports whether the panel shows the legends of its series as lines.
func (p panel) isList() bool {
	return slices.ContainsFunc(p.Transformations, func(t transformation) bool { return t.ID == "reduce" })
}

// nameOf returns the title of the query's column. Outside a table, it returns the query's letter.
func (p panel) nameOf(t target) string {
	for _, transformation := range p.Transformations {
		if title, ok := transformation.Options.RenameByName["Value #"+t.RefID]; ok {
			return title
		}
	}
	return t.RefID
}

// dashboardQuery is a query of a panel or annotation.
type dashboardQuery struct {
	where   string // file, panel or annotation, and column title or letter
	expr    string
	instant bool
	// The settings "Min interval" of the panel and "Min step" of the query.
	minInterval, minStep string
}

// allQueries returns the queries of all panels and annotations.
func allQueries(tb testing.TB) []dashboardQuery {
	tb.Helper()
	var all []dashboardQuery
	for _, b := range boards(tb) {
		for _, p := range b.charts() {
			for _, t := range p.Targets {
				all = append(all, dashboardQuery{
					b.file + ": " + p.Title + ": " + p.nameOf(t), t.Expr, t.Instant, p.Interval, t.Interval,
				})
			}
		}
		for _, a := range b.Annotations.List {
			all = append(all, dashboardQuery{where: b.file + ": " + a.Name, expr: a.Expr})
		}
	}
	return all
}

// mayBeEmpty reports whether the query has no result for a healthy deployment that has both witnesses. The tests in
// grafana-plugin/screens draw states in which it has one.
func (q dashboardQuery) mayBeEmpty() bool {
	return regexp.MustCompile(`: (Problems|Firing alerts|Not watched): |: (Database says|Who led): [BC]$|` +
		`: Leader: C$|: Leaders over time: [E-Z]$|: Alerts: A$|: (Leaderless DBs|Holders)$`).MatchString(q.where)
}

// interpolate replaces the variables with their values, as Grafana does.
func interpolate(expr string, values map[string]string) string {
	pairs := make([]string, 0, 2*len(values))
	for variable, value := range values {
		pairs = append(pairs, variable, value)
	}
	return strings.NewReplacer(pairs...).Replace(expr)
}

// defaultVariables returns the values of the variables for one hour of one deployment, scraped every 15 seconds.
func defaultVariables() map[string]string {
	return map[string]string{
		"${deployment:regex}": "demo", "${lock:regex}": "background-leader", "${check_interval}": "5",
		"$__rate_interval": "1m", "$__range": "1h", "$__interval": "1m",
	}
}

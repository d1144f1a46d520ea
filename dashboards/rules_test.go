package dashboards_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// walk calls visit for every JSON object of a file.
func walk(tb testing.TB, name string, visit func(path string, object map[string]any)) {
	tb.Helper()
	content, err := os.ReadFile(name)
	if err != nil {
		tb.Fatal(err)
	}
	var tree any
	if err := json.Unmarshal(content, &tree); err != nil {
		tb.Fatal(err)
	}
	var descend func(path string, node any)
	descend = func(path string, node any) {
		switch node := node.(type) {
		case map[string]any:
			visit(path, node)
			for key, value := range node {
				descend(path+"."+key, value)
			}
		case []any:
			for i, value := range node {
				descend(fmt.Sprintf("%s[%d]", path, i), value)
			}
		}
	}
	descend(name, tree)
}

// Every query uses the selected data source, so the dashboards work with any data source name.
func TestQueriesUseTheSelectedDataSource(t *testing.T) {
	for _, name := range files() {
		found := 0
		walk(t, name, func(path string, object map[string]any) {
			if _, bad := object["__inputs"]; bad {
				t.Errorf("%s has __inputs", path)
			}
			needs := object["expr"] != nil || object["targets"] != nil || object["type"] == "query"
			source, has := object["datasource"]
			if !has && !needs {
				return
			}
			found++
			ref, _ := source.(map[string]any)
			if ref["uid"] != "${datasource}" || ref["type"] != "prometheus" {
				t.Errorf("%s has the data source %v", path, source)
			}
		})
		if found < 10 {
			t.Errorf("%s: only %d data sources found", name, found)
		}
	}
}

// Queries contain no fixed time range, which would fit only some dashboard ranges and scrape intervals.
func TestQueriesHaveNoFixedRange(t *testing.T) {
	window := regexp.MustCompile(`\[([^\]]*)\]`)
	// These fit any query. The longest healthy handover looks like a fault for 130 seconds.
	lastSeen := regexp.MustCompile(`last_over_time\([^\[]*\[(?:\$__range|6h)\]|\[\$__range\] @|` +
		`failed_attempts_total[^\[]*\[[25]m\]|\[130s\]`)
	for _, q := range allQueries(t) {
		for _, match := range window.FindAllStringSubmatch(lastSeen.ReplaceAllString(q.expr, ""), -1) {
			want := []string{"$__rate_interval", "$__interval", "$__interval:15s"}
			if q.instant {
				want = []string{"$__range"}
			}
			objective := match[1] == "30d" && strings.Contains(q.expr, "background_leader:exactly_one:bool{")
			if !slices.Contains(want, match[1]) && !objective {
				t.Errorf("%s looks back over %s, not %s", q.where, match[0], want)
			}
		}
	}
}

// Variables are used only as escaped regular expressions. Anywhere else, they could select other series.
func TestVariablesAreMatchedAsRegularExpressions(t *testing.T) {
	variable := regexp.MustCompile(`.{0,14}\$(?:\{[^}]*\}|\w+)`)
	matcher := regexp.MustCompile("(deployment|lock)=~`\\$\\{(deployment|lock):regex\\}$")
	check := func(where, text string) {
		for _, use := range variable.FindAllString(text, -1) {
			escaped := false
			if names := matcher.FindStringSubmatch(use); len(names) == 3 {
				escaped = names[1] == names[2]
			}
			allowed := strings.HasSuffix(use, "$__rate_interval") || strings.HasSuffix(use, "$__range") ||
				strings.HasSuffix(use, "$__interval") || strings.HasSuffix(use, `", "$1`) || // of label_replace
				strings.HasSuffix(use, "vector(4 * ${check_interval}")
			if !allowed && !escaped {
				t.Errorf("%s uses a variable in %q", where, use)
			}
		}
	}
	for _, q := range allQueries(t) {
		check(q.where, q.expr)
	}
	for _, b := range boards(t) {
		for _, v := range b.Templating.List {
			check(b.file+": "+v.Name, v.Query)
		}
	}
}

// Google's managed Prometheus refuses a pattern for the name of a metric.
func TestEachSelectorNamesItsMetric(t *testing.T) {
	for _, name := range files() {
		walk(t, name, func(path string, object map[string]any) {
			if query := fmt.Sprint(object["expr"], object["query"]); strings.Contains(query, "__name__") {
				t.Errorf("%s: %s", path, query)
			}
		})
	}
}

// Every selector matches the deployment, and for metrics of a lock also the lock. Otherwise a panel would show data of
// others.
func TestSelectorsMatchDeploymentAndLock(t *testing.T) {
	for _, q := range allQueries(t) {
		for _, s := range selectors(t, q) {
			if !strings.Contains(s.matchers, "deployment=~`${deployment:regex}`") {
				t.Errorf("%s selects %s of all deployments", q.where, s.metric)
			}
			ofLock := strings.HasPrefix(s.metric, "leader_lock_") && s.metric != "leader_lock_up" &&
				s.metric != "leader_lock_database_in_recovery" || strings.HasPrefix(s.metric, "leader_job_")
			if ofLock != strings.Contains(s.matchers, "lock=~`${lock:regex}`") {
				t.Errorf("%s selects %s{%s}: matcher for the lock expected: %v", q.where, s.metric, s.matchers, ofLock)
			}
		}
	}
}

// A second import replaces the dashboards: their UIDs are fixed and unique.
func TestDashboardsCanBeImportedTwice(t *testing.T) {
	uids := map[string]bool{}
	for _, b := range boards(t) {
		if b.ID != nil || b.UID == "" || uids[b.UID] || b.SchemaVersion < 39 {
			t.Errorf("%s: id %v, uid %q, schemaVersion %d", b.file, b.ID, b.UID, b.SchemaVersion)
		}
		uids[b.UID] = true
	}
	if !uids["plexsphere-leader-fleet"] || !uids["plexsphere-leader-deployment"] {
		t.Errorf("UIDs %v: bookmarks would break", uids)
	}
}

func TestPanelsHaveTitleDescriptionAndUnit(t *testing.T) {
	for _, b := range boards(t) {
		titles := map[string]bool{}
		for _, p := range b.charts() {
			d := p.FieldConfig.Defaults
			if len(p.Targets) == 0 || p.Title == "" || titles[p.Title] || len(p.Description) < 20 || d.Unit == "" ||
				d.NoValue == "" {
				t.Errorf("%s: %q: %d queries, description %q, unit %q, no value %q; or a duplicate title", b.file, p.Title,
					len(p.Targets), p.Description, d.Unit, d.NoValue)
			}
			titles[p.Title] = true
			if p.Type == "table" && len(p.Targets) < 2 {
				t.Errorf("%s: %s has one query: Grafana calls its value \"Value\", not \"Value #A\"", b.file, p.Title)
			}
			refs := map[string]bool{}
			for _, q := range p.Targets {
				hasLegend := p.Type != "table" || p.isList()
				if refs[q.RefID] || q.Instant == q.Range || (q.LegendFormat != "") != hasLegend {
					t.Errorf("%s: %s: query %s: instant %v, range %v, legend %q; or a duplicate refId", b.file, p.Title, q.RefID,
						q.Instant, q.Range, q.LegendFormat)
				}
				refs[q.RefID] = true
			}
		}
	}
}

func TestPanelsDoNotOverlap(t *testing.T) {
	for _, b := range boards(t) {
		ids, cells := map[int]bool{}, map[[2]int]string{}
		bottom := 0
		for _, p := range b.Panels {
			g := p.GridPos
			if ids[p.ID] || p.ID == 0 || g.W < 1 || g.H < 1 || g.X+g.W > 24 || g.Y < 0 {
				t.Errorf("%s: %s: id %d, at %+v", b.file, p.Title, p.ID, g)
			}
			ids[p.ID] = true
			for x := g.X; x < g.X+g.W; x++ {
				for y := g.Y; y < g.Y+g.H; y++ {
					if other := cells[[2]int{x, y}]; other != "" {
						t.Fatalf("%s: %s overlaps %s", b.file, p.Title, other)
					}
					cells[[2]int{x, y}] = p.Title
				}
			}
			bottom = max(bottom, g.Y+g.H)
		}
		if len(cells) != 24*bottom {
			t.Errorf("%s: %d of %d cells are empty", b.file, 24*bottom-len(cells), 24*bottom)
		}
	}
}

// "kubectl apply" repeats a ConfigMap in an annotation, which may have 256 KiB.
func TestDashboardsFitIntoAnAnnotation(t *testing.T) {
	for _, name := range files() {
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if quoted, err := json.Marshal(string(content)); err != nil || len(quoted) > 250<<10 {
			t.Errorf("%s needs %d bytes: %v", name, len(quoted), err)
		}
	}
}

// People read and repair the queries in Grafana. A variable would only hide their text.
func TestQueriesAreShort(t *testing.T) {
	for _, q := range allQueries(t) {
		if len(q.expr) > 550 {
			t.Errorf("%s has %d characters", q.where, len(q.expr))
		}
	}
}

// Links contain the id of a panel. So each id stays with its subject, and that of a removed panel stays unused.
func TestPanelsKeepTheirIDs(t *testing.T) {
	const removed = ""
	titles := map[string]map[int]string{
		"fleet.json": {
			2: "Deployments", 3: "Without exactly one leader", 5: "Who leads", 6: "Gaps and overlaps", 7: removed,
			8: "Firing alerts", 9: removed, 10: removed, 11: "Problems", 12: "Leaders over time", 13: "Not watched",
		},
		"deployment.json": {
			2: "Replicas say", 3: "One leader, last 30 days", 4: "Firing alerts", 5: "Current term", 7: "Who leads",
			8: "Who led", 9: "Leaders over time", 10: "Heartbeat age", 13: "Alerts", 19: "Passes per minute", 21: "Loops",
			23: "Workers", 25: "Exporter", 28: "Poll duration", 31: "Failed polls per minute",
			35: "Length of gaps and overlaps", 36: "Gaps and overlaps", 40: "Leader", 41: "Standbys", 42: "Past gaps",
			43: "Past overlaps", 45: "Passes of each loop", 46: "Problems", 47: "Scheduled jobs", 48: "Database says",
			49: "Trouble with takeovers", 50: "Not watched",
		},
	}
	for _, id := range []int{11, 12, 14, 15, 16, 17, 20, 22, 26, 27, 29, 30, 33, 34, 37, 38, 39, 44} {
		titles["deployment.json"][id] = removed
	}
	for _, b := range boards(t) {
		now := map[int]string{}
		for _, p := range b.Panels {
			now[p.ID] = p.Title
		}
		for id, title := range titles[b.file] {
			if now[id] != title {
				t.Errorf("%s: the id %d belongs to %q, want %q", b.file, id, now[id], title)
			}
		}
	}
}

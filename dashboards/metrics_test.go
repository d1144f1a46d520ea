package dashboards_test

import (
	"context"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/collector"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/loop"
	"github.com/plexsphere/leader-exporter/worker"
)

// selector is a metric with its matchers, as a query has it.
type selector struct{ metric, matchers string }

// selectors are those of a query. A metric without braces would escape this, and is an error.
func selectors(tb testing.TB, q dashboardQuery) []selector {
	tb.Helper()
	var found []selector
	series := regexp.MustCompile("([a-zA-Z_:]+)\\{((?:[^}`\"]|`[^`]*`|\"[^\"]*\")*)\\}")
	for _, match := range series.FindAllStringSubmatch(q.expr, -1) {
		found = append(found, selector{match[1], match[2]})
	}
	if named := len(regexp.MustCompile(`\b(?:plexsphere_|leader_|background_leader:|ALERTS)\w*`).FindAllString(q.expr,
		-1)); named != len(found) {
		tb.Fatalf("%s names %d metrics and has %d selectors", q.where, named, len(found))
	}
	return found
}

// register keeps what the descriptions of collectors say: the labels of each metric.
type register struct{ labels map[string][]string }

func (r register) Register(c prometheus.Collector) error {
	descs := make(chan *prometheus.Desc, 100)
	c.Describe(descs)
	close(descs)
	for desc := range descs {
		match := regexp.MustCompile(`fqName: "(\w+)".*constLabels: \{(\w*).*variableLabels: \{([^}]*)\}`).
			FindStringSubmatch(desc.String())
		r.labels[match[1]] = strings.FieldsFunc(match[2]+","+match[3], func(c rune) bool { return c == ',' })
	}
	return nil
}

func (r register) MustRegister(cs ...prometheus.Collector) {
	for _, c := range cs {
		_ = r.Register(c)
	}
}

func (register) Unregister(prometheus.Collector) bool { return false }

// exported returns the labels of each metric that the project's packages export, with those that Prometheus adds.
func exported(tb testing.TB) map[string][]string {
	tb.Helper()
	r := register{map[string][]string{}}
	r.MustRegister(collector.New(nil))
	pool, err := pgxpool.New(tb.Context(), "postgres://nobody@127.0.0.1:1/none")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(pool.Close)
	nothing := func(context.Context) error { return nil }
	if _, err := leader.New(leader.Config{Pool: pool, Registerer: r, Election: "x"}); err != nil {
		tb.Fatal(err)
	}
	if _, err := loop.NewTicker(loop.Config{Name: "x", Every: 1, Leader: &leadertest.Elector{}, Registerer: r},
		nothing); err != nil {
		tb.Fatal(err)
	}
	if _, err := worker.New(worker.Config{Registerer: r}); err != nil {
		tb.Fatal(err)
	}
	maps.Copy(r.labels, jobMetrics(tb))
	for name := range r.labels {
		r.labels[name] = append(r.labels[name], "deployment", "job", "instance", "pod")
	}
	r.labels["ALERTS"] = []string{"alertname", "alertstate", "severity", "deployment", "loop", "worker", "datname"}
	r.labels["ALERTS"] = append(r.labels["ALERTS"], "work") // from the rule of "Watch the work" in the manual
	for _, rule := range shippedRules(tb) {
		if rule.Record != "" {
			r.labels[rule.Record] = []string{"deployment", "election"}
		}
	}
	return r.labels
}

// jobMetrics returns the labels of the exporter's metrics about jobs. Their collector has no Describe, but the table of
// the manual is generated from it.
func jobMetrics(tb testing.TB) map[string][]string {
	tb.Helper()
	_, page := manual.Page(tb, "<!-- begin jobs:")
	labels := map[string][]string{}
	row := regexp.MustCompile("(?m)^\\| `(leader_job\\w+)` \\| `([^|]+)` \\|")
	for _, match := range row.FindAllStringSubmatch(page, -1) {
		labels[match[1]] = strings.Split(match[2], "`, `")
	}
	return labels
}

// labelsOf returns the labels of a metric, or of the histogram of which it is a part.
func labelsOf(metrics map[string][]string, name string) ([]string, bool) {
	if labels, ok := metrics[name]; ok {
		return labels, true
	}
	for suffix, more := range map[string][]string{"_bucket": {"le"}, "_sum": nil, "_count": nil} {
		if base, cut := strings.CutSuffix(name, suffix); cut && strings.HasSuffix(base, "_seconds") && metrics[base] != nil {
			return slices.Concat(metrics[base], more), true
		}
	}
	return nil, false
}

// addedLabels returns the labels that a query sets with label_replace.
func addedLabels(expr string) (labels []string) {
	for _, match := range regexp.MustCompile(`, "(\w+)", "[^"]*", "\w*", "[^"]*"\s*\)`).FindAllStringSubmatch(expr, -1) {
		labels = append(labels, match[1])
	}
	for _, match := range regexp.MustCompile(`count_values[^"]*"(\w+)"`).FindAllStringSubmatch(expr, -1) {
		labels = append(labels, match[1])
	}
	return labels
}

func TestEveryMetricAndLabelIsExportedByTheCode(t *testing.T) {
	metrics := exported(t)
	for _, q := range allQueries(t) {
		known := map[string]bool{}
		for _, label := range addedLabels(q.expr) {
			known[label] = true
		}
		for _, s := range selectors(t, q) {
			labels, ok := labelsOf(metrics, s.metric)
			if !ok {
				t.Errorf("%s asks for %s, which nothing exports", q.where, s.metric)
			}
			for _, match := range regexp.MustCompile(`(\w+)(?:=~|!~|!=|=)["`+"`]").FindAllStringSubmatch(s.matchers, -1) {
				if !slices.Contains(labels, match[1]) {
					t.Errorf("%s matches %s by %s, which it does not have", q.where, s.metric, match[1])
				}
			}
			for _, label := range labels {
				known[label] = true
			}
		}
		for _, match := range regexp.MustCompile(`(?:by|on|group_left) \(([^)]*)\)`).FindAllStringSubmatch(q.expr, -1) {
			for label := range strings.SplitSeq(match[1], ",") {
				if label = strings.TrimSpace(label); label != "" && !known[label] {
					t.Errorf("%s groups by %s, which none of its metrics has", q.where, label)
				}
			}
		}
	}
}

// The names of series and columns are labels of the result.
func TestLegendsAndColumnsAreLabelsOfTheResult(t *testing.T) {
	by := regexp.MustCompile(`(?:by|group_left) \(([^)]*)\)`)
	for _, b := range boards(t) {
		for _, p := range b.charts() {
			columns := map[string]bool{}
			for _, q := range p.Targets {
				grouped := "," + strings.Join(addedLabels(q.Expr), ",")
				for _, match := range by.FindAllStringSubmatch(q.Expr, -1) {
					grouped += "," + strings.ReplaceAll(match[1], " ", "")
				}
				for label := range strings.SplitSeq(strings.Trim(grouped, ","), ",") {
					columns[label] = true
				}
				for _, match := range regexp.MustCompile(`\{\{(\w+)\}\}`).FindAllStringSubmatch(q.LegendFormat, -1) {
					if !strings.Contains(grouped+",", ","+match[1]+",") {
						t.Errorf("%s: %s: %s names its series by %s, which is not in %s", b.file, p.Title, q.RefID, match[1], grouped)
					}
				}
			}
			for _, transformation := range p.Transformations {
				for name := range transformation.Options.RenameByName {
					if !strings.HasPrefix(name, "Value #") && !columns[name] {
						t.Errorf("%s: %s: the column %s has nothing in it", b.file, p.Title, name)
					}
				}
			}
		}
	}
}

// rule is an alert or a recording rule.
type rule struct{ Alert, Record string }

// shippedRules returns the rules that the dashboards rely on.
func shippedRules(tb testing.TB) []rule {
	tb.Helper()
	content, err := os.ReadFile("../deploy/prometheus/background-leader.rules.yaml")
	if err != nil {
		tb.Fatal(err)
	}
	var file struct{ Groups []struct{ Rules []rule } }
	if err := yaml.Unmarshal(content, &file); err != nil {
		tb.Fatal(err)
	}
	var all []rule
	for _, group := range file.Groups {
		all = append(all, group.Rules...)
	}
	return all
}

// The alerts that the dashboards count are those that ship.
func TestEveryAlertIsCounted(t *testing.T) {
	checked := 0
	for _, q := range allQueries(t) {
		match := regexp.MustCompile(`alertname=~"([^"]*)"`).FindStringSubmatch(q.expr)
		if match == nil {
			continue
		}
		for _, rule := range shippedRules(t) {
			if rule.Alert != "" && !regexp.MustCompile("^(?:"+match[1]+")$").MatchString(rule.Alert) {
				t.Errorf("%s does not count %s", q.where, rule.Alert)
			}
			checked++
		}
	}
	if checked == 0 {
		t.Error("no query counts alerts")
	}
}

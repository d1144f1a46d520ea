package background_test

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/plexsphere/leader-exporter/internal/testing/golden"
	"github.com/plexsphere/leader-exporter/leader"
	"github.com/plexsphere/leader-exporter/leader/leadertest"
	"github.com/plexsphere/leader-exporter/loop"
	"github.com/plexsphere/leader-exporter/worker"
)

// R16: The manual lists the metrics that the libraries register, with their help texts. "make generate" writes it.
func TestDocumentationHasEachMetricOfTheLibraries(t *testing.T) {
	pool, err := pgxpool.New(t.Context(), "") // never connects
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	var elector, loops, workers collectors
	if _, err := leader.New(leader.Config{Pool: pool, Registerer: &elector}); err != nil {
		t.Fatal(err)
	}
	cfg := loop.Config{Name: "loop", Every: time.Minute, Leader: &leadertest.Elector{}, Registerer: &loops}
	if _, err := loop.NewTicker(cfg, func(context.Context) error { return nil }); err != nil {
		t.Fatal(err)
	}
	if _, err := worker.New(worker.Config{Registerer: &workers}); err != nil {
		t.Fatal(err)
	}
	golden.RequireInManual(t, "elector-metrics", elector.table(t))
	golden.RequireInManual(t, "loop-metrics", loops.table(t))
	golden.RequireInManual(t, "worker-metrics", workers.table(t))
}

// collectors is a Registerer that keeps what it is given. A registry would not show metrics that have no series yet.
type collectors struct {
	prometheus.Registerer
	all []prometheus.Collector
}

func (c *collectors) Register(collector prometheus.Collector) error {
	c.all = append(c.all, collector)
	return nil
}

// table returns a Markdown table with a row for each metric, sorted by name.
func (c *collectors) table(t *testing.T) string {
	t.Helper()
	var rows []string
	for _, collector := range c.all {
		_, isHistogram := collector.(prometheus.ObserverVec)
		descs := make(chan *prometheus.Desc, 100)
		collector.Describe(descs)
		close(descs)
		for desc := range descs {
			rows = append(rows, metricRow(t, desc, isHistogram))
		}
	}
	name := regexp.MustCompile(`\w+`)
	slices.SortFunc(rows, func(a, b string) int { return strings.Compare(name.FindString(a), name.FindString(b)) })
	return "| metric | type | value |\n|---|---|---|\n" + strings.Join(rows, "")
}

// metricRow parses the text of desc, because a Desc exports none of its fields.
func metricRow(t *testing.T, desc *prometheus.Desc, isHistogram bool) string {
	t.Helper()
	fields := regexp.MustCompile(`fqName: "(\w+)", help: ("(?:[^"\\]|\\.)*").*variableLabels: \{(.*?)\}`).
		FindStringSubmatch(desc.String())
	if fields == nil {
		t.Fatalf("cannot read %s", desc)
	}
	name, labels, kind := fields[1], fields[3], "gauge"
	help, err := strconv.Unquote(fields[2])
	if err != nil {
		t.Fatal(err)
	}
	if isHistogram {
		kind = "histogram"
	} else if strings.HasSuffix(name, "_total") { // promlint allows this suffix only for counters
		kind = "counter"
	}
	if labels != "" {
		labels = "{" + labels + "}"
	}
	return fmt.Sprintf("| `%s%s` | %s | %s |\n", name, labels, kind, help)
}

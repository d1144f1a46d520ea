package prometheus3

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/promql/promqltest"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/util/annotations"
)

// baseline returns build.Baseline. This module does not require the main one, so it reads the source.
func baseline(tb testing.TB) string {
	source, err := os.ReadFile("../../../internal/testing/build/build.go")
	found := regexp.MustCompile(`const Baseline = "(.+)"`).FindSubmatch(source)
	if found == nil {
		tb.Fatalf("no baseline: %v", err)
	}
	return string(found[1])
}

// BenchmarkFleet reports what one refresh of the fleet's first screen costs for 200 deployments, beside that of the
// baseline. The samples lie in memory, so the time leaves out their decoding.
func BenchmarkFleet(b *testing.B) {
	today, err := os.ReadFile("../../../dashboards/fleet.json")
	if err != nil {
		b.Fatal(err)
	}
	released, err := exec.CommandContext(b.Context(), "git", "show", baseline(b)+":dashboards/fleet.json").Output()
	if err != nil {
		b.Skip("the clone lacks the baseline: ", err)
	}
	data := newFleet(b, 200)
	engine := promqltest.NewTestEngineWithOpts(b, promql.EngineOpts{
		MaxSamples: 50_000_000, Timeout: 2 * time.Minute, EnableAtModifier: true, Parser: parser.NewParser(parser.Options{}),
		NoStepSubqueryIntervalFn: func(int64) int64 { return time.Minute.Milliseconds() },
	})
	for _, length := range []time.Duration{time.Hour, 24 * time.Hour} {
		for name, board := range map[string][]byte{"today": today, "released": released} {
			b.Run(fmt.Sprint(length.Hours(), "h/", name), func(b *testing.B) {
				var samples int64
				for b.Loop() {
					samples = refresh(b, engine, data, board, length)
				}
				b.ReportMetric(float64(samples), "samples")
			})
		}
	}
}

// refresh runs the queries of the panels that are not collapsed, and returns how many samples they load.
func refresh(b *testing.B, engine *promql.Engine, data fleet, content []byte, length time.Duration) (samples int64) {
	var board struct {
		Panels []struct {
			MaxDataPoints int
			Targets       []struct {
				Expr    string
				Instant bool
			}
		}
	}
	if err := json.Unmarshal(content, &board); err != nil {
		b.Fatal(err)
	}
	end := time.UnixMilli(history.Milliseconds())
	for _, panel := range board.Panels {
		// By default, Grafana asks for about one point per pixel.
		step := max(scrape, (length / time.Duration(cmp.Or(panel.MaxDataPoints, 1000))).Truncate(scrape))
		variables := strings.NewReplacer("${deployment:regex}", ".*", "${lock:regex}", "background-leader",
			"$__range", fmt.Sprint(length.Hours(), "h"), "$__interval", fmt.Sprint(step.Seconds(), "s"))
		for _, target := range panel.Targets {
			start := end.Add(-length)
			if target.Instant {
				start = end
			}
			query, err := engine.NewRangeQuery(b.Context(), data, nil, variables.Replace(target.Expr), start, end, step)
			if err == nil {
				err = query.Exec(b.Context()).Err
			}
			if err != nil {
				b.Fatal(target.Expr, err)
			}
			samples += query.Stats().Samples.TotalSamples
			query.Close()
		}
	}
	return samples
}

// fleet is a storage with copies of one deployment, which share their samples.
type fleet []promql.Series

func newFleet(b *testing.B, size int) (all fleet) {
	p, one := parser.NewParser(parser.Options{}), deployment()
	for _, name := range []string{"exactly_one:bool", "recent_gap:bool", "recent_gap:seconds", "recent_overlap:seconds"} {
		one.Input = append(one.Input, struct{ Series, Values string }{
			"background_leader:" + name, fmt.Sprint("0x", int(history/scrape)),
		})
	}
	for _, input := range one.Input {
		metric, values, err := p.ParseSeriesDesc(input.Series + " " + input.Values)
		if err != nil {
			b.Fatal(err)
		}
		points := make([]promql.FPoint, len(values))
		for i, value := range values {
			points[i] = promql.FPoint{T: int64(i) * scrape.Milliseconds(), F: value.Value}
		}
		for n := range size {
			copied := labels.NewBuilder(metric).Set("deployment", fmt.Sprint("d", n)).Labels()
			all = append(all, promql.Series{Metric: copied, Floats: points})
		}
	}
	return all
}

func (f fleet) Querier(_, _ int64) (storage.Querier, error) {
	return &storage.MockQuerier{
		SelectMockFunction: func(_ bool, hints *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
			var found []storage.Series
			for _, s := range f {
				if !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(s.Metric.Get(m.Name)) }) {
					s.Floats = s.Floats[max(0, hints.Start/scrape.Milliseconds()):]
					found = append(found, promql.NewStorageSeries(s))
				}
			}
			return &seriesSet{rest: found}
		},
	}, nil
}

type seriesSet struct {
	current storage.Series
	rest    []storage.Series
}

func (s *seriesSet) Next() bool {
	if len(s.rest) == 0 {
		return false
	}
	s.current, s.rest = s.rest[0], s.rest[1:]
	return true
}

func (s *seriesSet) At() storage.Series              { return s.current }
func (*seriesSet) Err() error                        { return nil }
func (*seriesSet) Warnings() annotations.Annotations { return nil }

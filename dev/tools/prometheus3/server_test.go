package prometheus3

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/common/promslog"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/promql/promqltest"
	"github.com/prometheus/prometheus/rules"
)

const shippedRules = "../../../deploy/prometheus/background-leader.rules.yaml"

const releasedRules = "../../compat/testdata/baseline/rules.yaml"

// server has the storage, the query engine and the rules of one test case.
type server struct {
	parser parser.Parser
	input  *promqltest.LazyLoader
	data   *countingStorage // what the queries read
	engine *promql.Engine
	query  rules.QueryFunc
	groups []*rules.Group
	alerts []*rules.AlertingRule
}

func newServer(t testing.TB, file testFile, c testCase) *server {
	t.Helper()
	s := &server{parser: parser.NewParser(parser.Options{})}
	var load strings.Builder
	fmt.Fprintln(&load, "load", cmp.Or(c.Interval, file.EvaluationInterval))
	for _, input := range c.Input {
		fmt.Fprintln(&load, input.Series, input.Values)
	}
	var err error
	if s.input, err = promqltest.NewLazyLoader(load.String(), promqltest.LazyLoaderOpts{Parser: s.parser}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.input.Close() })

	// The loader's own engine allows only 10,000 samples. This one has a server's limit, but waits for a slow CPU.
	s.engine = promqltest.NewTestEngineWithOpts(t, promql.EngineOpts{
		MaxSamples: 50_000_000, Timeout: time.Hour,
		EnableAtModifier: true, EnableNegativeOffset: true, Parser: s.parser,
		NoStepSubqueryIntervalFn: func(int64) int64 { return time.Duration(file.EvaluationInterval).Milliseconds() },
	})
	s.data = &countingStorage{Queryable: s.input.Storage()}
	s.query = rules.EngineQueryFunc(s.engine, s.data)
	for _, name := range file.RuleFiles {
		s.loadRules(t, name, time.Duration(file.EvaluationInterval))
	}
	slices.SortStableFunc(s.groups, func(a, b *rules.Group) int {
		return slices.Index(file.Order, a.Name()) - slices.Index(file.Order, b.Name())
	})
	return s
}

func (s *server) loadRules(t testing.TB, path string, interval time.Duration) {
	t.Helper()
	manager := rules.NewManager(&rules.ManagerOptions{
		Context: t.Context(), QueryFunc: s.query, AppendableV2: s.input.Storage(), Parser: s.parser,
		NotifyFunc: func(context.Context, string, ...*rules.Alert) {}, Logger: promslog.NewNopLogger(),
	})
	groups, errs := manager.LoadGroups(interval, labels.EmptyLabels(), "", nil, false, path)
	if errs != nil {
		t.Fatal(errs)
	}
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		s.groups = append(s.groups, groups[key])
		for _, rule := range groups[key].AlertingRules() {
			rule.SetRestored(true) // only then does it write the series ALERTS
			s.alerts = append(s.alerts, rule)
		}
	}
}

// store stores the input up to now.
func (s *server) store(t testing.TB, now model.Duration) {
	t.Helper()
	s.input.WithSamplesTill(timeOf(now), func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	})
}

// evaluate stores the input up to now and evaluates every rule once.
func (s *server) evaluate(t testing.TB, now model.Duration) {
	t.Helper()
	s.store(t, now)
	for _, group := range s.groups {
		if *ownIntervals && time.Duration(now)%group.Interval() != 0 {
			continue
		}
		evaluateGroup(t, group, now)
	}
}

func evaluateGroup(t testing.TB, group *rules.Group, now model.Duration) {
	t.Helper()
	group.Eval(t.Context(), timeOf(now))
	for _, rule := range group.Rules() {
		if err := rule.LastError(); err != nil {
			t.Fatalf("%s at %s: %v", rule.Name(), now, err)
		}
	}
}

// pages returns the rules of the alerts that page.
func (s *server) pages() []*rules.AlertingRule {
	return slices.DeleteFunc(slices.Clone(s.alerts), func(rule *rules.AlertingRule) bool {
		return rule.Labels().Get("severity") != "critical"
	})
}

// firing returns the firing alerts of that name, without the label alertname.
func (s *server) firing(name string) (found []alert) {
	for _, rule := range s.alerts {
		for _, active := range rule.ActiveAlerts() {
			if rule.Name() == name && active.State == rules.StateFiring {
				a := alert{Labels: active.Labels.Map(), Annotations: active.Annotations.Map()}
				delete(a.Labels, labels.AlertName)
				found = append(found, a)
			}
		}
	}
	return found
}

// timeOf converts a time of a test file. Each case begins at the Unix epoch.
func timeOf(d model.Duration) time.Time { return time.Unix(0, 0).UTC().Add(time.Duration(d)) }

package prometheus3

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/prometheus/common/model"
)

type panel struct {
	Title   string
	Panels  []panel
	Targets []struct{ Expr string }
}

// Each histogram gets four values between 1 and 2 seconds per minute, and is scraped twice.
func TestPanelsWorkWithNativeHistogramsAlone(t *testing.T) {
	content, err := os.ReadFile("../../../dashboards/deployment.json")
	if err != nil {
		t.Fatal(err)
	}
	variables := strings.NewReplacer("${deployment:regex}", ".*", "${lock:regex}", ".*", "$__rate_interval", "4m",
		"$__range", "4m")
	var board panel
	if err := json.Unmarshal([]byte(variables.Replace(string(content))), &board); err != nil {
		t.Fatal(err)
	}
	want := map[string][]float64{"Passes of each loop": {1.5, 1.95}, "Poll duration": {1.5, 1.99}}
	got := map[string][]float64{}
	histogram := regexp.MustCompile(`(\w+)_(?:bucket|sum)\{`)
	for _, row := range board.Panels {
		for _, p := range row.Panels {
			for _, target := range p.Targets {
				if name := histogram.FindStringSubmatch(target.Expr); name != nil {
					got[p.Title] = append(got[p.Title], onNativeHistogram(t, name[1], target.Expr))
				}
			}
		}
	}
	if diff := cmp.Diff(want, got, cmpopts.EquateApprox(1e-9, 0)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// onNativeHistogram returns the value of the query.
func onNativeHistogram(t *testing.T, metric, expr string) float64 {
	t.Helper()
	const minute = model.Duration(time.Minute)
	const four = "{{schema:-53 custom_values:[1 2] buckets:[0 4 0] count:4 sum:6}}"
	s := newServer(t, testFile{EvaluationInterval: minute}, testCase{Input: []struct{ Series, Values string }{
		{metric + `{job="a"}`, four + "+" + four + "x10"}, {metric + `{job="b"}`, four + "+" + four + "x10"},
	}})
	s.evaluate(t, 10*minute)
	samples, err := s.query(t.Context(), expr, timeOf(10*minute))
	if err != nil || len(samples) != 1 {
		t.Fatalf("%s: %v, %v", expr, samples, err)
	}
	return samples[0].F
}

//go:build long

package dashboards_test

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

const day = 24 * time.Hour

// Without the rules, the dashboards show an outage of 4 minutes, with the steps that Grafana uses for 7 and 14 days.
// This needs a server, because promtool cannot load so many samples.
func TestLongOutageIsVisibleInRangesOfWeeks(t *testing.T) {
	t.Parallel()
	to := time.Now().Truncate(time.Hour)
	p := serveOutage(t, to.Add(-14*day))
	exprs := map[string]string{}
	for _, q := range allQueries(t) {
		exprs[q.where] = q.expr
	}
	for length, step := range map[time.Duration]time.Duration{7 * day: 5 * time.Minute, 14 * day: 10 * time.Minute} {
		from := to.Add(-length)
		values := variablesFor("demo", from, to, step)
		values["$__rate_interval"] = (step + 15*time.Second).String()
		totals := cells{pastGaps: 1, ledShare: 1 - 240/length.Seconds()}
		for where, want := range totals.onBoth() {
			begin := time.Now()
			got := p.at(t, interpolate(exprs[where], values), to)
			t.Logf("%s over %v takes %v", where, length, time.Since(begin))
			if len(got) != 1 || math.Abs(got[0].Value.value/want[0].Value-1) > 5e-5 {
				t.Errorf("%s over %v: %v; want %v", where, length, got, want[0].Value)
			}
		}
		for where, want := range map[string]float64{
			replicasLine: 0, databaseLine: 0, "deployment.json: Length of gaps and overlaps: A": 240,
			"fleet.json: Leaders over time: I": 0, // the dot at the end of a gap
		} {
			got := p.over(t, interpolate(exprs[where], values), from, to, step)
			if len(got) != 1 || !slices.ContainsFunc(got[0].Values, func(p point) bool { return p.value == want }) {
				t.Errorf("%s over %v has no point with the value %v", where, length, want)
			}
		}
	}
}

// serveOutage starts a Prometheus with 14 days of scrapes. The outage lies between two steps, after 10 days. A longer
// gap precedes the first scrape, and a short handover follows the outage.
func serveOutage(t *testing.T, from time.Time) server {
	t.Helper()
	const start, end = 10*day + 15*time.Second, 10*day + 255*time.Second
	var text bytes.Buffer
	for at := time.Duration(0); at <= 14*day; at += 15 * time.Second {
		leads, count, last := 1.0, 1.0, 900.0
		switch {
		case at > end+15*time.Minute:
			count, last = 2, 0.4
		case at >= end:
			count, last = 2, 240
		case at >= start:
			leads = 0
		}
		lost := min(max(at, start), end) - start
		for _, s := range slices.Concat(
			[]series{held(fmt.Sprint(leads)), claim("a", fmt.Sprint(leads))}, gaps(fmt.Sprint(count), fmt.Sprint(last)),
			measured(fmt.Sprint((at-lost).Seconds()), fmt.Sprint(lost.Seconds()), "0"),
		) {
			fmt.Fprintln(&text, s.Series, s.Values, from.Add(at).Unix())
		}
	}
	text.WriteString("# EOF\n")
	file := filepath.Join(t.TempDir(), "outage.om")
	if err := os.WriteFile(file, text.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return startPrometheus(t, file, "--max-block-duration=500h")
}

package prometheus3

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/common/model"
)

// massFault strikes all servers or databases of one deployment, and fires an alert for each.
type massFault struct {
	name, alert string
	sentence    string         // of each alert's description
	server      string         // the labels of a server, with # for its number
	lock        string         // the further labels of its lock
	readings    map[string]int // the lock's metrics; nil if the server is down
	claims      int            // the gauge of a replica with the labels of the lock; 0 if none is scraped
}

func serversDown() massFault {
	return massFault{
		name: "servers down", alert: "BackgroundLeaderMissing", sentence: "(reason: connect)",
		server: `target="db-#"`, lock: `datname="app#"`,
	}
}

func massFaults() []massFault {
	const (
		each, app, election = `target="db-#"`, `datname="app"`, `datname="app",election="e#"`
		missing             = "BackgroundLeaderMissing"
		down, held          = "(reason: connect)", "The lock is held"
	)
	holder := func(metric string, value int) map[string]int {
		return map[string]int{"held": 1, "holder_info": 1, metric: value}
	}

	return []massFault{
		serversDown(),
		{"their tickets", "LeaderExporterTargetDown", down, each, app, nil, 0},
		{"one server down", missing, down, `target="db"`, `datname="app#"`, nil, 0},
		{"frozen leaders", missing, held, each, `datname="app#"`, holder("led", 0), 0},
		{"strangers", "BackgroundLeaderForeignHolder", held, each, app, holder("foreign_holder", 1), 0},
		{"silence", "BackgroundLeaderHeartbeatStale", held, each, app, holder("holder_heartbeat_age_seconds", 99), 0},
		{"old primaries", "BackgroundLeaderOnOldPrimary", "Timeline 2 was seen", each, app, holder("timeline", 1), 0},
		{"elections down", missing, down, each, election, nil, 0},
		{"elections with two leaders", "BackgroundLeaderMultiple", held, each, election, holder("led", 1), 2},
	}
}

// series also has a healthy server, so that no alert for the whole deployment mutes the others.
func (f massFault) series(size int) testCase {
	c := testCase{Interval: model.Duration(scrape)}
	add := c.adder("prod", outage)
	add("x", "leader_lock_up", ofTarget, 1, 0)
	add("x", "leader_lock_led", ofLock, 1, 0)
	add("x", "leader_lock_terms_total", ofLock, 1, 0)

	for n := range size {
		numbered := strings.NewReplacer("#", fmt.Sprint(n)).Replace
		server := numbered(f.server) + `,namespace="shop"`
		lock := server + `,lock="background-leader",` + numbered(f.lock)

		up := min(1, len(f.readings))
		add("x", "leader_lock_up", server, up, 0)
		add("x", "leader_exporter_poll_failures_total", server+`,reason="connect"`, 0, 1-up)
		for _, reason := range []string{"auth", "timeout", "permission", "query"} {
			add("x", "leader_exporter_poll_failures_total", server+`,reason="`+reason+`"`, 0, 0)
		}

		add("x", "leader_lock_terms_total", lock, 1, 0)
		add("x", "leader_lock_led_seconds_total", lock, 100, 0)
		for metric, value := range f.readings {
			add("x", "leader_lock_"+metric, lock, value, 0)
		}

		if up == 1 {
			add("x", "leader_lock_database_in_recovery", server, 0, 0)
			add("y", "leader_lock_timeline", lock, 2, 0)
		}
		if f.claims > 0 {
			add("a", "plexsphere_background_leader", numbered(f.lock), f.claims, 0)
		}
	}

	return c
}

// fire returns a server on which the alerts fire, and how many series the last evaluation of all groups has read.
func (f massFault) fire(tb testing.TB, path string, size int) (s *server, series int) {
	tb.Helper()
	s = newServer(tb, testFile{RuleFiles: []string{path}, EvaluationInterval: model.Duration(time.Minute)}, f.series(size))
	s.evaluate(tb, model.Duration(outage/2))
	s.data.series = 0
	s.evaluate(tb, model.Duration(outage))

	firing := s.firing(f.alert)
	if len(firing) != size {
		tb.Fatalf("%d alerts fire, want %d", len(firing), size)
	}
	for _, a := range firing {
		if text := a.Annotations["description"]; !strings.Contains(text, f.sentence) {
			tb.Fatalf("no %q in %q", f.sentence, text)
		}
	}

	return s, s.data.series
}

func (f massFault) requireLinearGrowth(t *testing.T, path string) *server {
	t.Helper()
	_, few := f.fire(t, path, 4)
	s, many := f.fire(t, path, 40)
	if many > 10*few {
		t.Errorf("the rules read %d series for 4 alerts, but %d for 40", few, many)
	}

	return s
}

func TestTextsReadOnlyTheirOwnServers(t *testing.T) {
	for _, f := range massFaults() {
		t.Run(f.name, func(t *testing.T) { f.requireLinearGrowth(t, shippedRules) })
	}
}

// The chart's label namespace runs queries too.
func TestChartReadsOnlyTheServersOfAnAlert(t *testing.T) {
	manifests, err := os.ReadFile("../../../deploy/kubernetes/prometheus-operator.yaml")
	if err != nil {
		t.Fatal(err)
	}
	_, groups, _ := strings.Cut(string(manifests), "  groups:")
	path := filepath.Join(t.TempDir(), "rules.yaml")
	if err := os.WriteFile(path, []byte("groups:"+groups), 0o600); err != nil {
		t.Fatal(err)
	}

	for _, f := range massFaults() {
		if strings.Contains(f.lock, "election") {
			continue // an election has the namespace of its whole deployment
		}

		t.Run(f.name, func(t *testing.T) {
			for _, a := range f.requireLinearGrowth(t, path).firing(f.alert) {
				if a.Labels["namespace"] != "shop" {
					t.Fatalf("the alert has the labels %v", a.Labels)
				}
			}
		})
	}
}

// BenchmarkServersDown reports the CPU time of the paging rules while 500 servers of one deployment are down, beside
// that of the last release. It also reports how many more series all groups read than for 50 servers.
func BenchmarkServersDown(b *testing.B) {
	_, few := serversDown().fire(b, shippedRules, 50)
	today, many := serversDown().fire(b, shippedRules, 500)
	released, _ := serversDown().fire(b, releasedRules, 500)

	var now, before time.Duration
	for b.Loop() {
		now += cpuTime(b, func() { today.evaluatePages(b) })
		before += cpuTime(b, func() { released.evaluatePages(b) })
	}

	b.ReportMetric(1000*now.Seconds()/float64(b.N), "cpu-ms/evaluation")
	b.ReportMetric(now.Seconds()/before.Seconds(), "today/released")
	b.ReportMetric(float64(many)/float64(few), "series-500/50")
}

// cpuTime returns the CPU time of the process during the work, which includes garbage collection.
func cpuTime(b *testing.B, work func()) time.Duration {
	used := func() time.Duration {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			b.Fatal(err)
		}

		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}

	runtime.GC()
	before := used()
	work()

	return used() - before
}

//go:build long

package stack

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// Five deployments have 20 healthy handovers each, while the exporters and Prometheus restart. Only the number of
// handovers may open a ticket.
func TestEpisodesExcludeHealthyHandovers(t *testing.T) {
	t.Parallel()
	var trials []trial
	for n := range 5 {
		trials = append(trials, trial{scenario{name: fmt.Sprint("healthy_", n)}, nil, func(t *testing.T, d *probed) {
			for i := range 20 {
				d.handOverHealthily(t, i)
				if i%7 == 3 {
					d.watch(t, d.watched)
				}
				if n == 0 && (i == 10 || i == 15) {
					must(t, d.monitor.stop("prometheus"))
					must(t, d.startPrometheus(d.cfg, d.scraped...))
				}
			}
			d.awaitRules(t, time.Now())
			var longest time.Duration
			for _, h := range d.handovers(t) {
				longest = max(longest, h.gap())
			}
			fired := d.firedAlerts(t, d.name)
			t.Logf("%d handovers of up to %v; alerts: %v", len(d.handovers(t)), longest, fired)
			wasSlow := longest > 108*probeInterval/100 // a busy machine can cause a real gap
			if slices.ContainsFunc(fired, func(alert string) bool {
				return alert != "BackgroundLeaderFlapping" && (alert != gapAlert || !wasSlow)
			}) {
				t.Errorf("%v fired", fired)
			}
		}})
	}
	runTrials(t, trials)
}

// handOverHealthily causes, in turn, three step-downs, the two stops of a rolling restart, and a kill.
func (d *probed) handOverHealthily(t *testing.T, i int) {
	t.Helper()
	const cooldown = 2 * probeInterval
	time.Sleep(cooldown + rand.N(probeScrape))
	d.handOver(t, func(leader, _ replicaProcess) {
		switch i % 6 {
		case 3, 4:
			d.stopReplicas(t, leader)
		case 5:
			d.killLeader(t, leader)
		default:
			d.rest(t, cooldown, leader)
		}
	})
}

// All times are a fifth of those with the default intervals.
func TestEpisodesInARow(t *testing.T) {
	t.Parallel()
	trials := []trial{{scenario{name: "share"}, nil, measureShare}}
	for i, after := range []time.Duration{3, 3, 10, 30} {
		trials = append(trials, trial{scenario{name: fmt.Sprint("crashing_", i)}, nil, func(t *testing.T, d *probed) {
			d.pageOnceForCrashes(t, after*time.Second/5, i > 0)
		}})
	}
	runTrials(t, trials)
}

// pageOnceForCrashes lets each leader crash for eleven minutes. backOff restarts them like Kubernetes.
func (d *probed) pageOnceForCrashes(t *testing.T, after time.Duration, backOff bool) {
	const second, page = time.Second / 5, "BackgroundLeaderMissing"
	d.awaitAnswer(t, fmt.Sprintf(`background_leader:term_age:seconds{deployment=%q} > 12`, d.name))
	replace := func(flags ...string) {
		d.flags = flags
		for _, r := range d.replicas {
			_ = d.stop(r.name) // it may have crashed
			d.launchProbe(t, r)
		}
	}
	replace("--crash-after=" + after.String())
	begin, delays, lastSeen := time.Now(), make([]time.Duration, 2), make([]time.Time, 2)
	for ticks := time.Tick(second / 4); time.Since(begin) < 660*second; <-ticks {
		for i, r := range d.replicas {
			select {
			case <-d.running[r.name].Done():
				if time.Since(lastSeen[i]) < second+delays[i] {
					continue
				}
				if d.launchProbe(t, r); backOff {
					delays[i] = min(300*second, max(10*second, 2*delays[i]))
				}
			default:
				lastSeen[i] = time.Now()
			}
		}
	}
	repaired := time.Now()
	replace()
	d.awaitNext(t, page, resolved, repaired)
	pages := slices.DeleteFunc(slices.Clone(d.receiver.after(0)), func(u alertUpdate) bool {
		return u.Labels["deployment"] != d.name || u.Labels["severity"] != "critical" || u.Status != firing
	})
	waited := pages[0].StartsAt.Sub(begin)/second*time.Second + 30*time.Second // with the default group_wait
	t.Logf("paged after %v: %s", waited, pages[0].Annotations["description"])
	if len(pages) != 1 || waited > 10*time.Minute {
		t.Errorf("want one page within ten minutes: %v", pages)
	}
}

// measureShare keeps the lock free for about 22 % of the time, and asks the dashboard.
func measureShare(t *testing.T, d *probed) {
	const window = 130 * time.Second
	var free time.Duration
	begin := time.Now()
	d.awaitRules(t, begin)
	for free < window*21/100 {
		free += d.handOver(t, func(leader, standby replicaProcess) { stepDown(t, d, leader, standby, 2*probeInterval) }).gap()
		time.Sleep(4*probeInterval + rand.N(probeScrape))
	}
	d.awaitRules(t, slices.MaxFunc([]time.Time{time.Now(), begin.Add(window - 3*probeScrape)}, time.Time.Compare))
	span := time.Since(begin).Round(time.Second)
	shown := d.number(t, strings.NewReplacer("${deployment:regex}", d.name, "${lock:regex}", "background-leader",
		"$__range", span.String()).Replace(panelQuery(t, "Time with one leader")))
	truth := 1 - free.Seconds()/span.Seconds()
	if t.Logf("the dashboard shows %.3f for %.3f", shown, truth); math.Abs(shown-truth) > 0.02 {
		t.Error("want the share within two points")
	}
}

func panelQuery(t *testing.T, title string) string {
	t.Helper()
	type panel struct {
		Title   string
		Targets []struct{ Expr string }
		Panels  []panel
	}
	var dashboard panel
	content, err := os.ReadFile("../../../dashboards/deployment.json")
	must(t, err)
	must(t, json.Unmarshal(content, &dashboard))
	for _, row := range dashboard.Panels { // a collapsed row contains its panels
		dashboard.Panels = append(dashboard.Panels, row.Panels...)
	}
	for _, panel := range dashboard.Panels {
		if panel.Title == title {
			return panel.Targets[0].Expr
		}
	}
	t.Fatalf("no panel %q", title)
	return ""
}

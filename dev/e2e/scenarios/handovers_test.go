//go:build long

package scenarios_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/demo/stack"
)

// Five deployments have 20 healthy handovers each, while the exporters and Prometheus restart. Only the number of
// handovers may open a ticket.
func TestEpisodesExcludeHealthyHandovers(t *testing.T) {
	t.Parallel()
	var falseAlerts sync.Map
	t.Cleanup(func() { // after the logs of all processes, where a reader looks first
		for what, updates := range falseAlerts.Range {
			t.Errorf("%v: %.600v", what, fmt.Sprint(updates))
		}
	})
	var trials []trial
	var steady sync.RWMutex
	for n := range 5 {
		trials = append(trials, trial{scenario{name: fmt.Sprint("healthy_", n)}, nil, func(t *testing.T, d *probed) {
			for i := range 20 {
				func() {
					steady.RLock()
					defer steady.RUnlock()
					d.handOverHealthily(t, i)
				}()
				if i%7 == 3 {
					d.watch(t, d.Watched)
				}
				if n == 0 && (i == 10 || i == 15) {
					d.restartPrometheus(t, &steady)
				}
			}
			d.awaitRules(t, time.Now())
			var longest time.Duration
			for _, h := range d.handovers(t) {
				longest = max(longest, h.gap())
			}
			fired := d.firedAlerts(t, d.Name)
			t.Logf("%d handovers of up to %v; alerts: %v", len(d.handovers(t)), longest, fired)
			for _, alert := range fired {
				updates := d.updatesOf(d.Name, alert)
				// A busy machine can cause a real gap.
				isReal := alert == gapAlert && longest+late > 11*probeInterval/10 && !slices.ContainsFunc(updates,
					func(u stack.AlertUpdate) bool { return lengthIn(t, u.Annotations) > longest+late })
				if alert != "BackgroundLeaderFlapping" && !isReal {
					t.Fail()
					falseAlerts.Store(fmt.Sprint(d.Name, ": ", alert, " after handovers of up to ", longest), updates)
				}
			}
		}})
	}
	runTrials(t, trials)
}

// restartPrometheus holds the handovers back until all replicas were scraped again. The outage is longer than two
// scrapes, and docs/alert-reference.md says that a handover in such a time can look like a gap. It also waits until
// each leader has outlasted the limit for crashes, because the rules may have missed the terms that would excuse it.
func (d *probed) restartPrometheus(t *testing.T, steady *sync.RWMutex) {
	t.Helper()
	steady.Lock()
	defer steady.Unlock()
	awaitScrapes := func() {
		d.awaitAnswer(t, fmt.Sprintf(`count(timestamp(plexsphere_background_leader) > %d / 1000) == %d`,
			time.Now().UnixMilli(), len(d.scraped)*len(d.Replicas)))
	}
	awaitScrapes()
	must(t, d.Monitor.Stop("prometheus"))
	must(t, d.StartPrometheus(d.Cfg, d.scraped...))
	awaitScrapes()
	d.awaitAnswer(t, fmt.Sprintf(`count(plexsphere_background_leader_term_end_timestamp_seconds{ago="0"}
		- plexsphere_background_leader_term_start_timestamp_seconds{ago="0"} > 13
		and ignoring (ago) plexsphere_background_leader == 1) == %d`, len(d.scraped)))
}

// handOverHealthily causes, in turn, three step-downs, the two stops of a rolling restart, and a kill.
func (d *probed) handOverHealthily(t *testing.T, i int) {
	t.Helper()
	const cooldown = 2 * probeInterval
	time.Sleep(cooldown + rand.N(probeScrape))
	d.handOver(t, func(leader, _ stack.ReplicaProcess) {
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
	d.awaitAnswer(t, fmt.Sprintf(`leader_lock_term_age_seconds{deployment=%q} > 12`, d.Name))
	replace := func(flags ...string) {
		d.flags = flags
		for _, r := range d.Replicas {
			_ = d.Stop(r.Name) // it may have crashed
			d.launchProbe(t, r)
		}
	}
	replace("--crash-after=" + after.String())
	begin, delays, lastSeen := time.Now(), make([]time.Duration, 2), make([]time.Time, 2)
	for ticks := time.Tick(second / 4); time.Since(begin) < 660*second; <-ticks {
		for i, r := range d.Replicas {
			select {
			case <-d.Running[r.Name].Done():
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
	d.awaitNext(t, page, stack.Resolved, repaired)
	pages := slices.DeleteFunc(slices.Clone(d.Receiver.After(0)), func(u stack.AlertUpdate) bool {
		return u.Labels["deployment"] != d.Name || u.Labels["severity"] != "critical" || u.Status != stack.Firing
	})
	waited := pages[0].StartsAt.Sub(begin)/second*time.Second + 30*time.Second // with the default group_wait
	t.Logf("paged after %v: %s", waited, pages[0].Annotations["description"])
	// This Alertmanager reports at once. With the default waits, it would not repeat an alert that is back by then.
	merged := pages[0].StartsAt.Add((30 + 300) * second)
	if pages[len(pages)-1].StartsAt.After(merged) || waited > 10*time.Minute {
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
		free += d.handOver(t, func(leader, standby stack.ReplicaProcess) {
			stepDown(t, d, leader, standby, 2*probeInterval)
		}).gap()
		time.Sleep(4*probeInterval + rand.N(probeScrape))
	}
	d.awaitRules(t, slices.MaxFunc([]time.Time{time.Now(), begin.Add(window - 3*probeScrape)}, time.Time.Compare))
	span := time.Since(begin).Round(time.Second)
	shown := d.number(t, strings.NewReplacer("${deployment:regex}", d.Name, "${lock:regex}", "background-leader",
		"$__range", span.String()).Replace(panelQuery(t, "Gaps and overlaps")))
	truth := 1 - free.Seconds()/span.Seconds()
	if t.Logf("the dashboard shows %.3f for %.3f", shown, truth); math.Abs(shown-truth) > 0.02 {
		t.Error("want the share within two points")
	}
}

// panelQuery returns the first query of a panel.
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

//go:build long

package dashboards_test

import (
	"bufio"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// fleetSize is the number of deployments, of three replicas each, that a fleet of the size of a large installation has.
const fleetSize = 200

// A fleet in a real Prometheus, an hour of it, scraped every 15 seconds: how long the slowest query of each dashboard
// takes. Nothing depends on the figure but that every query answers.
func TestLoadFleetOfDeployments(t *testing.T) {
	to := time.Now().Truncate(time.Second).Add(-time.Minute)
	from := to.Add(-time.Hour)
	file := filepath.Join(t.TempDir(), "fleet.om")
	written := writeFleet(t, file, from, to)
	p := startPrometheus(t, file)
	for file, deployment := range map[string]string{"fleet.json": ".*", "deployment.json": "d000"} {
		values := variablesFor(deployment, from, to, 15*time.Second)
		slowest, total, name := time.Duration(0), time.Duration(0), ""
		for _, q := range allQueries(t) {
			if !strings.HasPrefix(q.where, file) {
				continue
			}
			best := time.Hour
			for range 3 {
				begin := time.Now()
				var answers []result
				if q.instant {
					answers = p.at(t, interpolate(q.expr, values), to)
				} else {
					answers = p.over(t, interpolate(q.expr, values), from, to, 15*time.Second)
				}
				best = min(best, time.Since(begin))
				if len(answers) == 0 && !q.mayBeEmpty() {
					t.Errorf("%s: no answer", q.where)
				}
			}
			total += best
			if best > slowest {
				slowest, name = best, q.where
			}
		}
		t.Logf("%d samples of %d deployments: the slowest query takes %v (%s), all of %s one after the other %v",
			written, fleetSize, slowest.Round(time.Millisecond), name, file, total.Round(time.Millisecond))
	}
}

// startPrometheus starts one on the samples in a file, without anything to scrape. The flags are for promtool.
func startPrometheus(t *testing.T, file string, flags ...string) server {
	t.Helper()
	data := t.TempDir()
	args := slices.Concat([]string{"tsdb", "create-blocks-from"}, flags, []string{"openmetrics", file, data})
	if out, err := rig.Promtool(t, args...); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return server{rig.Prometheus(t, os.DevNull, data).Address}
}

// simulated is one series of the fleet: its value after so many scrapes.
type simulated struct {
	name  string
	value func(scrape int) float64
}

// writeFleet writes the fleet's hour in the form that promtool reads, and returns the number of samples.
func writeFleet(t *testing.T, path string, from, to time.Time) int {
	t.Helper()
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	out := bufio.NewWriter(file)
	samples, exporter := 0, exporterMetrics(t)
	for i := range fleetSize {
		deployment := fmt.Sprintf("d%03d", i)
		all := leadership(exporter, deployment, from)
		if i == 0 {
			all = append(all, work(deployment)...)
		}
		for _, s := range all {
			scrape := 0
			for at := from; !at.After(to); at = at.Add(15 * time.Second) {
				fmt.Fprintf(out, "%s %g %d\n", s.name, s.value(scrape), at.Unix())
				scrape++
				samples++
			}
		}
	}
	fmt.Fprint(out, "# EOF\n")
	if err := out.Flush(); err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	return samples
}

func constant(value float64) func(int) float64 { return func(int) float64 { return value } }

func rising(each float64) func(int) float64 {
	return func(scrape int) float64 { return each * float64(scrape) }
}

// exporterMetrics returns what the dashboards ask of the exporter, with the labels of each metric.
func exporterMetrics(t *testing.T) map[string][]string {
	t.Helper()
	known, asked := exported(t), map[string][]string{}
	for _, q := range allQueries(t) {
		for _, s := range selectors(t, q) {
			if strings.HasPrefix(s.metric, "leader_") {
				asked[s.metric], _ = labelsOf(known, s.metric)
			}
		}
	}
	return asked
}

// leadership are the series by which a deployment is judged. The leader changes every ten minutes.
func leadership(exporter map[string][]string, deployment string, from time.Time) []simulated {
	begin, turn := float64(from.Unix()), func(scrape int) float64 { return float64(scrape / 40) }
	changing := map[string]func(int) float64{ // the others are always 1
		"leader_exporter_poll_duration_seconds_bucket": rising(15),
		"leader_exporter_poll_duration_seconds_count":  rising(15),
		"leader_exporter_poll_duration_seconds_sum":    rising(0.01),
		"leader_lock_term_start_timestamp_seconds":     func(scrape int) float64 { return begin + 600*turn(scrape) },
	}
	var all []simulated
	for metric, labels := range exporter {
		value := changing[metric]
		if value == nil {
			value = constant(1)
		}
		bounds := []string{""}
		if slices.Contains(labels, "le") {
			bounds = []string{"0.05", "0.5", "1", "5", "20", "60", "+Inf"}
		}
		for _, le := range bounds {
			of := map[string]string{
				"deployment": deployment, "datname": deployment, "lock": "background-leader", "le": le, "verdict": "ok",
			}
			var pairs []string
			for _, label := range labels {
				pairs = append(pairs, fmt.Sprintf("%s=%q", label, cmp.Or(of[label], "x")))
			}
			all = append(all, simulated{metric + "{" + strings.Join(pairs, ",") + "}", value})
		}
	}
	all = append(all, simulated{fmt.Sprintf("background_leader:exactly_one:bool{deployment=%q}", deployment), constant(1)})
	for _, record := range []string{"gap:seconds", "gap:bool", "overlap:seconds"} {
		name := fmt.Sprintf("background_leader:recent_%s{deployment=%q}", record, deployment)
		all = append(all, simulated{name, constant(0)})
	}
	for replica := range 3 {
		labels := fmt.Sprintf(`{deployment=%q,instance="%s-%d:9090",job="plexsphere"}`, deployment, deployment, replica)
		leads := func(scrape int) float64 {
			if scrape/40%3 == replica {
				return 1
			}
			return 0
		}
		all = append(all,
			simulated{"plexsphere_background_leader" + labels, leads},
			simulated{"plexsphere_background_leader_waiting" + labels, constant(0)},
			simulated{"plexsphere_background_leader_refused_transactions_total" + labels, constant(0)},
			simulated{"plexsphere_background_leader_failed_attempts_total" + labels, constant(0)},
		)
	}
	return all
}

// work are the loops and workers of one deployment, as many as the reference replica has.
func work(deployment string) []simulated {
	var all []simulated
	for replica := range 3 {
		labels := fmt.Sprintf(`deployment=%q,instance="%s-%d:9090",job="plexsphere"`, deployment, deployment, replica)
		for i := range 25 {
			loop, worker := fmt.Sprintf("%s,loop=\"loop-%d\"", labels, i), fmt.Sprintf("%s,worker=\"worker-%d\"", labels, i)
			all = append(all,
				simulated{"plexsphere_background_loop_running{" + loop + "}", constant(0)},
				simulated{"plexsphere_background_loop_last_success_timestamp_seconds{" + loop + "}", constant(1)},
				simulated{"plexsphere_background_loop_due_timestamp_seconds{" + loop + "}", constant(1)},
				simulated{"plexsphere_background_loop_interval_seconds{" + loop + "}", constant(1)},
				simulated{"plexsphere_background_loop_timeout_seconds{" + loop + "}", constant(1)},
				simulated{"plexsphere_background_loop_pass_start_timestamp_seconds{" + loop + "}", constant(1)},
				simulated{"plexsphere_background_loop_consecutive_failures{" + loop + "}", constant(0)},
				simulated{"plexsphere_background_loop_missed_total{" + loop + "}", constant(1)},
				simulated{"plexsphere_worker_up{" + worker + "}", constant(1)},
				simulated{"plexsphere_worker_exhausted{" + worker + "}", constant(0)},
				simulated{"plexsphere_worker_restarts_total{" + worker + "}", constant(0)},
				simulated{"plexsphere_worker_panics_total{" + worker + "}", constant(0)},
			)
			for _, result := range []string{"ok", "error", "panic", "lost"} {
				all = append(all, simulated{
					"plexsphere_background_loop_ticks_total{" + loop + `,result="` + result + `"}`,
					rising(1),
				})
			}
			for _, le := range []string{
				".005", ".01", ".025", ".05", ".1", ".25", ".5", "1", "2.5", "5", "10", "30", "60",
				"300", "+Inf",
			} {
				all = append(all, simulated{
					"plexsphere_background_loop_tick_duration_seconds_bucket{" + loop + `,le="` + le + `"}`,
					rising(4),
				})
			}
		}
	}
	return all
}

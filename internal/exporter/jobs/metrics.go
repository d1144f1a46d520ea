package jobs

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	shared "github.com/plexsphere/leader-exporter/internal/metric"
)

// maxPublished is the number of jobs of a target that get series. Problems come first.
const maxPublished = 1000

// metric is a gauge. After a change of the list, "make generate" updates the table in docs/metrics.md.
type metric struct {
	name   string
	labels []string // in addition to those of the target
	help   string
}

// The positions in the result of metrics.
const (
	stateMetric = iota
	dueMetric
	successMetric
	readableMetric
	attemptsMetric
	omittedMetric
)

func metrics() []metric {
	ofSchema := []string{"datname", "schemaname"}
	ofJob := slices.Concat(ofSchema, []string{"lock", "election", "loop"})

	return []metric{
		stateMetric: {
			"leader_job_state", slices.Concat(ofJob, []string{"verdict"}),
			"1 for the state of a scheduled job: failing, interrupted, overdue, paused, running or ok.",
		},
		dueMetric: {
			"leader_job_due_timestamp_seconds", ofJob,
			"When the job is due, by the server's clock. While it is paused, not before the end of the pause.",
		},
		successMetric: {
			"leader_job_last_success_timestamp_seconds", ofJob,
			"When the job's last successful run began, by the server's clock. Absent before the first one.",
		},
		readableMetric: {
			"leader_jobs_readable", ofSchema,
			"1 if the exporter could read the tables of jobs, 0 if it could not. Absent if there are none.",
		},
		attemptsMetric: {
			"leader_jobs_attempts_readable", ofSchema,
			"0 if the table of attempts is missing or the leader does not write it, so that failures do not show.",
		},
		omittedMetric: {
			"leader_jobs_omitted", nil, "Number of jobs that have no series, because the target has more than 1000.",
		},
	}
}

// descriptors has one for each of the metrics, with the labels of a target.
type descriptors []*prometheus.Desc

// newDescriptors renames a label of the target that a metric has itself, as Prometheus would: loop to exported_loop.
func newDescriptors(cfg Config) (all descriptors) {
	for _, m := range metrics() {
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(cfg.Labels)), func(name string) bool {
			return name == "election" && slices.Contains(m.labels, name) // Collect fills in the target's
		})
		labels := prometheus.Labels{"target": cfg.Target}
		for i, name := range shared.Exported(names, m.labels) {
			labels[name] = cfg.Labels[names[i]]
		}

		all = append(all, prometheus.NewDesc(m.name, m.help, m.labels, labels))
	}

	return all
}

// Collect sends the metrics of the last readings, without waiting. A job whose election the target does not watch in
// that database has none, because it may belong to another deployment.
func (r *Reader) Collect(ch chan<- prometheus.Metric) {
	// A stranger's table can have a name twice, and two equal series would fail the whole scrape.
	type series struct {
		metric int
		labels [6]string
	}
	sent := map[series]bool{}
	send := func(metric int, value float64, labels ...string) {
		key := series{metric: metric}
		copy(key.labels[:], labels)
		if !sent[key] {
			sent[key] = true
			ch <- prometheus.MustNewConstMetric(r.metrics[metric], prometheus.GaugeValue, value, labels...)
		}
	}

	list := r.List()
	for _, p := range list.Problems {
		if p.isUnread() {
			send(readableMetric, 0, p.Datname, p.Schema)
		}
	}

	for _, s := range list.Schemas {
		send(readableMetric, 1, s.Datname, s.Name)
		send(attemptsMetric, map[bool]float64{true: 1}[s.HasAttempts], s.Datname, s.Name)
	}
	if len(list.Schemas) > 0 {
		send(omittedMetric, float64(list.omitted()))
	}

	watched := slices.DeleteFunc(list.Jobs, func(j Job) bool { return j.watchedAs == "" })
	for _, j := range watched[:min(len(watched), maxPublished)] {
		lock, election, _ := strings.Cut(j.watchedAs, "/") // as package collector does
		if own := r.cfg.Labels["election"]; election == "" || own != "" {
			lock = j.watchedAs
			election = own
		}

		labels := []string{j.Datname, j.Schema, lock, election, j.Name, string(j.State)}
		due := j.NextDue
		if j.PausedUntil != nil && j.PausedUntil.After(due) {
			due = *j.PausedUntil
		}

		send(stateMetric, 1, labels...)
		send(dueMetric, unixSeconds(due), labels[:5]...)
		if j.LastSuccess != nil {
			send(successMetric, unixSeconds(*j.LastSuccess), labels[:5]...)
		}
	}
}

// omitted returns the number of jobs that lack series because of the limit.
func (l List) omitted() (n int) {
	for _, j := range l.Jobs {
		if j.watchedAs != "" {
			n++
		}
	}
	return max(0, n-maxPublished)
}

func unixSeconds(t time.Time) float64 { return float64(t.UnixMilli()) / 1000 }

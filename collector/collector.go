// Package collector turns lockwatch snapshots into Prometheus metrics.
//
// Each scrape reads one [lockwatch.Snapshot] per target, and does not wait for the server. So all metrics of a target
// come from the same poll. Unknown values are absent. They are never 0, and never the last known value.
//
// The name of a lock is the value of the label lock. If the name contains a slash, as background-leader/billing does,
// the part after it is the value of the label election instead. So you can select the locks of all elections at once.
package collector

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	shared "github.com/plexsphere/leader-exporter/internal/metric"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Source provides the current state of a target without waiting. [lockwatch.Watcher] implements it.
type Source interface {
	Snapshot() lockwatch.Snapshot
}

// Target is a server that a watcher polls.
type Target struct {
	Name   string            // value of the label target
	Labels map[string]string // more labels for all metrics of the target
	Source Source
}

// Collector is a [prometheus.Collector] for the metrics of several targets. Goroutines may share it.
type Collector struct {
	targets []labeledTarget
	target  []describedMetric[lockwatch.Snapshot]
	lock    []describedMetric[lockwatch.LockState]
}

// labeledTarget is a target with the values of its labels: first Target.Labels, then Target.Name.
type labeledTarget struct {
	source   Source
	values   []string
	forLocks []string // without election, which the metrics of locks have anyway
	election string   // from Target.Labels
}

// describedMetric is a metric with its Prometheus descriptor.
type describedMetric[S any] struct {
	metric[S]
	desc *prometheus.Desc
}

// New returns a Collector for the targets. Their names must differ. If only some targets have a label, its value is
// empty on the others. On a metric that has the same label itself, that of the target gets the prefix exported_. No
// target may have the label le.
//
// The label election is an exception. If a target has it, the names of its locks are not split at a slash.
func New(targets []Target) *Collector {
	var names []string
	for _, t := range targets {
		names = slices.AppendSeq(names, maps.Keys(t.Labels))
	}
	slices.Sort(names)
	names = slices.Compact(names)
	forLocks := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == "election" })
	c := &Collector{
		target: describe(targetMetrics(), names, "target"),
		lock:   describe(lockMetrics(), forLocks, "target", "datname", "lock", "election"),
	}
	for _, t := range targets {
		c.targets = append(c.targets, labeledTarget{t.Source, t.values(names), t.values(forLocks), t.Labels["election"]})
	}
	return c
}

// values returns the values of these labels, and the name of the target.
func (t Target) values(labels []string) (values []string) {
	for _, label := range labels {
		values = append(values, t.Labels[label])
	}
	return append(values, t.Name)
}

func describe[S any](metrics []metric[S], ofTargets []string, common ...string) (all []describedMetric[S]) {
	for _, m := range metrics {
		own := slices.Concat(common, m.labels)
		labels := slices.Concat(shared.Exported(ofTargets, own), own)
		all = append(all, describedMetric[S]{m, prometheus.NewDesc(m.name, m.help, labels, nil)})
	}
	return all
}

// Describe implements [prometheus.Collector].
func (c *Collector) Describe(ch chan<- *prometheus.Desc) {
	for _, m := range c.target {
		ch <- m.desc
	}
	for _, m := range c.lock {
		ch <- m.desc
	}
}

// Collect implements [prometheus.Collector].
func (c *Collector) Collect(ch chan<- prometheus.Metric) {
	for _, t := range c.targets {
		snapshot := t.source.Snapshot()
		collect(ch, c.target, t.values, snapshot, snapshot.Err == nil, false)
		for _, lock := range snapshot.Locks {
			name, election, _ := strings.Cut(lock.Lock, "/")
			if election == "" || t.election != "" {
				name, election = lock.Lock, t.election
			}
			labels := slices.Concat(t.forLocks, []string{lock.Datname, name, election})
			collect(ch, c.lock, labels, lock, lock.Known, lock.Holder() != nil)
		}
	}
}

// collect sends those metrics of a target or lock that are present in its state.
func collect[S any](ch chan<- prometheus.Metric, metrics []describedMetric[S], labels []string, state S, isKnown,
	isHeld bool,
) {
	for _, m := range metrics {
		if m.when == always || m.when == known && isKnown || m.when == held && isHeld {
			m.emit(emitter{ch: ch, desc: m.desc, kind: m.kind, labels: labels}, state)
		}
	}
}

// emitter sends the samples of one metric of one target or lock.
type emitter struct {
	ch     chan<- prometheus.Metric
	desc   *prometheus.Desc
	kind   kind
	labels []string
}

// value sends a sample. more are the values of the metric's own labels.
func (e emitter) value(value float64, more ...string) {
	valueType, labels := prometheus.GaugeValue, e.labels
	if e.kind == counter {
		valueType = prometheus.CounterValue
	}
	if len(more) > 0 {
		labels = slices.Concat(labels, more)
	}
	e.ch <- prometheus.MustNewConstMetric(e.desc, valueType, value, labels...)
}

// age sends a duration. It sends nothing if the duration is unknown.
func (e emitter) age(d *time.Duration) {
	if d != nil {
		e.value(d.Seconds())
	}
}

// timestamp sends a time. It sends nothing if the time is unknown.
func (e emitter) timestamp(t time.Time) {
	if !t.IsZero() {
		e.value(unixSeconds(t))
	}
}

func (e emitter) histogram(h lockwatch.Histogram) {
	e.ch <- prometheus.MustNewConstHistogram(e.desc, h.Count, h.Sum, h.Buckets, e.labels...)
}

//go:build long

package alerts_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// Times in a world are whole seconds.
const (
	minute        = 60
	checkInterval = 5
	forever       = 1 << 30
)

// exposure says which metrics of a program Prometheus has.
type exposure int

const (
	current   exposure = iota
	gaugeOnly          // replicas that export only the gauge
	unscraped
)

// replica is one process. A process that restarts in place keeps its instance.
type replica struct {
	instance string
	lives    span
	terms    []span
	lockless bool // its terms have no lock on the server that the exporter watches
}

func (r replica) leads(now int) bool {
	return slices.ContainsFunc(r.terms, func(s span) bool { return s.has(now) })
}

// world is what happens in one deployment, second by second. It models the metrics of replicas and exporter, and how
// Prometheus scrapes them. The tests in dev/e2e/scenarios run the real programs, but cannot wait for minutes.
type world struct {
	replicas           []replica
	replicasAre        exposure
	exporterIs         exposure
	exporterLives      span       // zero means always
	exporters          []exporter // these watch several databases
	databaseDown       span
	standby            span // the exporter's server is a hot standby
	oldPrimary         span // its server has a lower timeline than otherwise
	dropped            span // the database is gone, but the exporter's configuration names it
	stranger           span // psql has the lock
	planned            span
	plannedEvery       int                // the planned downtime repeats with this period, unless it is 0
	prometheusDown     span               // it writes no staleness markers for what ends meanwhile
	failedScrapes      span               // of all targets
	readings           func(now int) bool // whether the exporter's reading is valid; nil means always
	noMarkers          bool               // the samples arrive without staleness markers
	isSummed           bool               // replicas of one instance are workers, whose port serves only their sum
	ofReplica, ofLock  func(now int, export exportFunc)
	ofEach             func(r replica, now int, export exportFunc) // ofReplica is only for the replica a
	scrape, scrapeLock int                                         // the intervals of the two jobs
}

// exportFunc adds a sample to a scrape.
type exportFunc func(name, labels string, value int)

// steady returns three replicas. The first one leads until the given time.
func steady(until int) world {
	always := span{-hour * minute, forever}
	return world{replicas: []replica{
		{instance: "a", lives: always, terms: []span{{always[0], until}}},
		{instance: "b", lives: always},
		{instance: "c", lives: always},
	}}
}

// elect lets the replicas take the lock at their next check. Each term ends with its process.
func (w *world) elect(random *rand.Rand, from, to int) {
	phases := make([]int, len(w.replicas))
	for i := range phases {
		phases[i] = random.IntN(checkInterval)
	}
	for now := from; now < to; now++ {
		for _, i := range random.Perm(len(w.replicas)) {
			r := &w.replicas[i]
			if r.lives.has(now) && (now == r.lives[0] || now%checkInterval == phases[i]) && w.lockTerm(now) == nil {
				r.terms = append(r.terms, span{now, r.lives[1]})
			}
		}
	}
}

// lockTerm returns the term that has the lock, or nil. In an overlap, that is the newer one.
func (w *world) lockTerm(now int) (newest *span) {
	for _, r := range w.replicas {
		for i, term := range r.terms {
			if term.has(now) && !r.lockless && (newest == nil || term[0] > newest[0]) {
				newest = &r.terms[i]
			}
		}
	}
	return newest
}

func one(holds bool) int { return map[bool]int{true: 1}[holds] }

func (w *world) exportReplica(instance string, now int, export exportFunc) {
	const gauge = "plexsphere_background_leader"
	i := slices.IndexFunc(w.replicas, func(r replica) bool { return r.instance == instance && r.lives.has(now) })
	if i < 0 || w.replicasAre == unscraped {
		return
	}
	if w.isSummed {
		sum := 0
		for _, worker := range w.replicas {
			sum += one(worker.instance == instance && worker.leads(now))
		}
		export(gauge, "", sum)
		return
	}
	r := w.replicas[i]
	export(gauge, "", one(r.leads(now)))
	if w.ofReplica != nil && instance == "a" {
		w.ofReplica(now, export)
	}
	if w.ofEach != nil {
		w.ofEach(r, now, export)
	}
	if w.replicasAre == gaugeOnly {
		return
	}
	export(gauge+"_clock_timestamp_seconds", "", now)
	export(gauge+"_joined_timestamp_seconds", "", r.lives[0])
	ago := 0
	for _, term := range slices.Backward(r.terms) {
		if term[0] <= now && ago < 3 {
			export(gauge+"_term_start_timestamp_seconds", fmt.Sprintf(`,ago="%d"`, ago), term[0])
			export(gauge+"_term_end_timestamp_seconds", fmt.Sprintf(`,ago="%d"`, ago), min(now, term[1]))
			ago++
		}
	}
}

// recording has the samples of each series by their time.
type recording map[string]map[int]string

func (r recording) set(series string, now int, value any) {
	if r[series] == nil {
		r[series] = map[int]string{}
	}
	r[series][now] = fmt.Sprint(value)
}

// record scrapes each target at a random phase of its own.
func (w *world) record(all recording, deployment string, end int, random *rand.Rand) {
	target := func(job, instance string, interval int, each func(now int), scrape func(int, exportFunc)) {
		phase, before := random.IntN(interval), map[string]bool{}
		for now := range end {
			if each(now); w.prometheusDown.has(now) {
				before = nil
			}
			if now%interval != phase || w.prometheusDown.has(now) {
				continue
			}
			seen := map[string]bool{}
			scrape(now, func(name, labels string, value int) {
				if w.failedScrapes.has(now) {
					return
				}
				series := fmt.Sprintf(`%s{deployment=%q,job=%q,instance=%q%s}`, name, deployment, job, instance, labels)
				all.set(series, now, value)
				seen[series] = true
			})
			for series := range before {
				if !seen[series] && !w.noMarkers {
					all.set(series, now, "stale")
				}
			}
			before = seen
		}
	}
	instances := map[string]bool{}
	for _, r := range w.replicas {
		instances[r.instance] = true
	}
	for _, instance := range slices.Sorted(maps.Keys(instances)) {
		target("api", instance, w.scrape, func(int) {}, func(now int, e exportFunc) { w.exportReplica(instance, now, e) })
	}
	var x watcher
	target("exporter", "x", w.scrapeLock, func(now int) { w.poll(&x, now) },
		func(now int, e exportFunc) { w.exportLock(&x, now, e) })
	for _, e := range w.exporters {
		watchers := make([]watcher, len(e.databases))
		target("exporter", e.instance, w.scrapeLock, func(now int) { e.poll(watchers, now) },
			func(now int, export exportFunc) { e.export(watchers, now, export) })
		if e.address != "" {
			target("exporter", e.address, w.scrapeLock, func(int) {}, e.exportUp)
		}
	}
	for now := 0; now < end && w.planned != (span{}); now += minute {
		isPlanned := w.planned.has(now % cmp.Or(w.plannedEvery, forever))
		all.set(fmt.Sprintf(`background_leader_planned_downtime{deployment=%q}`, deployment), now, one(isPlanned))
	}
}

// String returns the series as input for promtool, with an interval of one second.
func (r recording) String() string {
	var out strings.Builder
	for _, series := range slices.Sorted(maps.Keys(r)) {
		fmt.Fprintf(&out, "      - {series: '%s', values: '", series)
		next := 0
		for _, now := range slices.Sorted(maps.Keys(r[series])) {
			if now > next {
				fmt.Fprintf(&out, "_x%d ", now-next)
			}
			out.WriteString(r[series][now] + " ")
			next = now + 1
		}
		out.WriteString("'}\n")
	}
	return out.String()
}

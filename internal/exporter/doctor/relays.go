package doctor

import (
	"cmp"
	"context"
	"fmt"

	"github.com/prometheus/common/model"
)

// A relay is a target that serves the gauges of other processes. If it drops their timestamps, each of them has exactly
// the time of the relay's own up.

// relayedTimes is a query for the gauges that nobody scrapes at their source, with their timestamp as the label time.
// A relay that scrapes notices a death, and passes on up. A Pushgateway has its own finding.
const relayedTimes = `count_values by (job, instance) ("time",
	timestamp(` + gauge + `) unless on (job, instance) (up or push_time_seconds))`

// scrapeTimes is the same for the last scrape of each target without a gauge of its own.
const scrapeTimes = `count_values by (job, instance) ("time", timestamp(up) unless on (job, instance) ` + gauge + `)`

// source identifies a target or a process.
type source struct{ job, instance string }

func sourceOf(labels model.LabelSet) source {
	return source{string(labels["job"]), string(labels["instance"])}
}

// servingTargets returns the targets that have the gauge among their metadata.
func (f *facts) servingTargets() map[source]bool {
	serving := map[source]bool{}
	for _, m := range f.serving {
		serving[source{m.Target["job"], m.Target["instance"]}] = true
	}

	return serving
}

// relays returns the targets that serve the gauge, but under whose labels Prometheus has none.
func (f *facts) relays() map[source]bool {
	relays := f.servingTargets()
	for _, s := range f.gauges {
		delete(relays, sourceOf(s.labels))
	}

	return relays
}

// relaysErr says why a relay can have gone unnoticed. Only a job with honor_labels can have one, and only Prometheus
// itself says what its targets serve.
func (f *facts) relaysErr() error {
	if len(f.index.honorsLabels) > 0 && f.notPrometheus() == nil {
		return cmp.Or(f.servingErr, f.restampedErr)
	}

	return f.restampedErr
}

// readRestamped returns the job and instance of the gauges that have the time of their relay's scrape.
func (f *facts) readRestamped(ctx context.Context) ([]series, error) {
	relays := f.relays()
	if len(relays) == 0 {
		return nil, nil
	}

	// Between two queries, a scrape could end and change the times.
	all, err := f.query(ctx, fmt.Sprintf("%[1]s or (%[2]s and on (time) %[1]s)", relayedTimes, scrapeTimes))

	scrapesAt := map[string][]series{}
	for _, s := range all {
		if relays[sourceOf(s.labels)] { // among all targets, some scrape would match by chance
			scrapesAt[s.label("time")] = append(scrapesAt[s.label("time")], s)
		}
	}

	return filter(all, func(s series) bool {
		scrapes := scrapesAt[s.label("time")]
		isRelabelled := anyShares(scrapes, s.labels, "job") || anyShares(scrapes, s.labels, "instance")

		return len(scrapes) > 0 && !isRelabelled
	}), err
}

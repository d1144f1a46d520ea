package alerts

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// formula is a duration that depends on the intervals. It is a sum such as "5 CI + S + T + E", or the maximum of
// several sums, such as "max(60 CI, 20 S)". CI is the check interval, S the scrape interval, T the scrape timeout, E
// the evaluation interval and W the group_wait of Alertmanager.
type formula string

const (
	// handover is how long Prometheus may see no leader although the election works. After a power failure, a new leader
	// takes over within 5 check intervals (docs/leader.md, Bounds). The next scrape ends up to S + T later. The next
	// evaluation follows up to E after that.
	handover formula = "5 CI + S + T + E"

	// overlap is how long Prometheus may see two leaders, or a leader without the lock, although the election works. A
	// leader that loses its connection steps down within 2 check intervals, and the next scrape shows it. The last value
	// of a replica that is gone counts for [recent].
	overlap formula = "max(2 CI + S + T + E, 2 S + T + E)"

	// lasting is for states that never occur in a healthy deployment. It is longer than a single sample counts.
	lasting formula = "2 S + T + E"

	// recent is how far most rules look back for the last sample. A single failed scrape must not resolve an alert that
	// fires. Some senders write no staleness markers, such as Grafana Alloy and the OpenTelemetry Collector. Without this
	// limit, the last value of a replica that is gone would count for five minutes.
	recent formula = "2 S + T"

	// survival is how long a leader must lead to count as one that does not crash.
	survival formula = "max(12 CI, 4 S)"

	// fresh is how long the rules see an episode after its end. They wait for a replica that is gone for [recent].
	fresh formula = "4 S + T + E"

	// remembered is how far the rules look back for what an episode has already caused, while it is [fresh].
	remembered = fresh + " + " + recent + " + 2 E + W"
)

// duration returns the value of f for these intervals, rounded up to whole seconds. An empty formula is 0.
func (f formula) duration(p Params) model.Duration {
	if f == "" {
		return 0
	}
	intervals := map[string]time.Duration{
		"CI": p.CheckInterval, "S": p.ScrapeInterval, "T": p.ScrapeTimeout, "E": p.EvaluationInterval, "W": p.GroupWait,
	}
	var longest time.Duration
	for sum := range strings.SplitSeq(strings.TrimSuffix(strings.TrimPrefix(string(f), "max("), ")"), ", ") {
		var total time.Duration
		for term := range strings.SplitSeq(sum, " + ") {
			factor, name, found := strings.Cut(term, " ")
			if !found {
				factor, name = "1", term
			}
			n, err := strconv.ParseFloat(factor, 64)
			interval, known := intervals[name]
			if err != nil || !known {
				panic(fmt.Sprintf("alerts: formula %q: unknown term %q", f, term))
			}
			total += time.Duration(math.Round(n * float64(interval)))
		}
		longest = max(longest, total)
	}
	return model.Duration((longest + time.Second - 1).Truncate(time.Second))
}

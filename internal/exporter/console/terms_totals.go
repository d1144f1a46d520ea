package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

// totals returns a line for each lock, which says for how long it had no leader within the period of the query. isCut
// says that the timelines lack older terms.
func totals(timelines status.Timelines, source History, q history.Query, isCut bool) string {
	period := "from %s to %s"
	if isCut {
		period = "only from %s to %s, because of --limit"
	}

	var lines strings.Builder
	for _, name := range slices.SortedFunc(maps.Keys(timelines), compareLocks) {
		timeline := timelines[name]
		present := source.present(name, timeline)
		timeline.EndWith(present)

		total := timeline.Total(q.From, cmp.Or(q.To, present.To))
		if !total.From.Before(total.To) { // a moment has no length
			continue
		}

		Printf(&lines, "Database %s, lock %s, target %s: no leader for %v, unknown for %v, "+period+"\n",
			name.Datname, name.Lock, name.Target, rounded(total.Leaderless), rounded(total.Unknown),
			total.From.UTC().Format(time.RFC3339), total.To.UTC().Format(time.RFC3339))
	}

	return lines.String()
}

func compareLocks(a, b status.LockName) int {
	return cmp.Or(cmp.Compare(a.Datname, b.Datname), cmp.Compare(a.Lock, b.Lock), cmp.Compare(a.Target, b.Target))
}

// rounded is about as exact as the polls are, but never makes zero of a short gap.
func rounded(d time.Duration) time.Duration {
	if d < time.Second {
		return d.Round(time.Millisecond)
	}
	return d.Round(time.Second)
}

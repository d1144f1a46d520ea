package console

import (
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

// longestLag is how old the last record of a lock can be while polls see it. A file has the last poll of a minute ago,
// and clocks differ.
const longestLag = 2 * time.Minute

// History is a file or an exporter from which to print terms. It does not tell the time of the server's clock.
type History struct {
	Each status.EachTerm
	// IsSeen reports whether the exporter's polls see the lock now. It is nil for a file, and is called only for a lock
	// whose record seems old.
	IsSeen func(status.LockName) bool
}

// hasStopped reports whether the record of a lock, which ends at that time, ends because no poll sees the lock. It can
// also seem old because the server's clock lags.
func (h History) hasStopped(name status.LockName, end time.Time) bool {
	return time.Since(end) > longestLag && (h.IsSeen == nil || !h.IsSeen(name))
}

// present returns the period with which the timeline of a lock ends. It is empty unless the record has stopped.
func (h History) present(name status.LockName, timeline *status.Timeline) status.Period {
	now := time.Now()
	_, end := timeline.Span()

	// A record that pauses about now, and continues in the future, is from before the server's clock was set back.
	for p := range timeline.Periods() {
		if !p.To.After(now.Add(status.Inexact)) {
			break
		}
		if p.IsUnrecorded() && now.Sub(p.From).Abs() <= longestLag {
			end = p.From
		}
	}

	if !end.IsZero() && h.hasStopped(name, end) {
		return status.Period{From: end, To: now, Kind: status.Unseen}
	}
	return status.Period{From: end, To: end}
}

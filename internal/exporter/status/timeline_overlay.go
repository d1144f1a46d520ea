package status

import (
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Overlay adds what another server of the cluster has seen. A leader on either counts first, then a gap, and then
// unknown time. ahead is by how much the other server's clock is ahead.
func (t *Timeline) Overlay(other *Timeline, ahead time.Duration) {
	a := slices.Collect(t.Periods())
	var b []Period
	for p := range other.Periods() {
		p.From = p.From.Add(-ahead)
		p.To = p.To.Add(-ahead)
		b = append(b, p)
	}

	merged := make([]Period, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		if b[0].To.After(a[0].To) {
			a, b = b, a
		}

		next := a[0].Within(b[0].To, a[0].To) // what only a has
		if next.Length() <= 0 {
			next = a[0].Within(b[0].From, b[0].To)
			if b[0].weight() > a[0].weight() {
				next = b[0].Within(a[0].From, a[0].To)
			}
		}

		merged = append(merged, next)
		a = until(a, next.From)
		b = until(b, next.From)
	}

	t.periods = slices.Concat(merged, a, b)
}

// weight is higher for the period that counts if two servers disagree.
func (p Period) weight() int {
	switch {
	case p.Kind == Led:
		return 5
	case p.Kind == Unseen && !p.IsUnrecorded(): // its holder may have led
		return 4
	case p.Kind == Handover:
		return 3
	case p.Kind == Gap && p.Cause != lockwatch.VerdictFree:
		return 2
	case p.Kind == Gap:
		return 1
	default:
		return 0
	}
}

// until removes what comes after the time from periods that are sorted newest first. It changes them in place.
func until(periods []Period, end time.Time) []Period {
	for len(periods) > 0 && !periods[0].From.Before(end) {
		periods = periods[1:]
	}
	if len(periods) > 0 {
		periods[0] = periods[0].Within(periods[0].From, end)
	}
	return periods
}

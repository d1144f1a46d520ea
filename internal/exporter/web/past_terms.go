package web

import "github.com/plexsphere/leader-exporter/internal/exporter/status"

// termLength describes for how long the holder had the lock.
func termLength(t status.Term) string {
	length, isExact := t.Length()
	if !isExact {
		return "at least " + status.ExactDuration(length)
	}
	return status.ExactDuration(length)
}

// termEnd describes when a term ended.
func termEnd(t status.Term) string {
	switch {
	case t.Ongoing:
		return "now, last seen " + formatTime(t.LastSeen)
	case t.End == nil:
		return "last seen " + formatTime(t.LastSeen) + ", end unknown"
	case t.EndedUnseen():
		return "between " + formatTime(t.LastSeen) + " and " + formatTime(*t.End)
	default:
		return formatTime(*t.End)
	}
}

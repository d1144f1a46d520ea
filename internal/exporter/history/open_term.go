package history

import "slices"

// No poll ends a term of a cluster or key that the exporter no longer watches, because its session may still hold that
// lock. Such a term stays open until a rollback, so queries must infer from the other terms when it ceased to count.

// maxTermsUntilResumed is how far back a query looks for a term that has resumed. Without a limit, each query about the
// present would read all terms twice.
const maxTermsUntilResumed = 100

// isReplaced reports whether, at that time, a term of another cluster or key had taken the place of the term i.
// terms are all terms of its lock. A term of the same cluster and key proves nothing: after the server's clock was set
// back, older terms follow the current one.
func isReplaced(terms []*record, i int, at instant) bool {
	r := terms[i]
	if at.before(r.lastSeen) {
		return false
	}

	for _, next := range terms[i+1:] {
		if next.lastSeen.before(r.lastSeen) {
			continue // r has resumed after it
		}
		if !at.before(next.start) && r.isUnrelated(next) {
			return true
		}
		break
	}

	// After a change was undone, an earlier term can have resumed.
	for _, earlier := range slices.Backward(terms[max(0, i-maxTermsUntilResumed):i]) {
		if r.lastSeen.before(earlier.lastSeen) && r.isUnrelated(earlier) && earlier.resumedBetween(r.lastSeen, at) {
			return true
		}
	}

	return false
}

// isUnrelated reports whether two terms are known to have different clusters or keys.
func (r *record) isUnrelated(other *record) bool {
	a := r.common.Value()
	b := other.common.Value()
	return areKnownToDiffer(a.systemIdentifier, b.systemIdentifier) || areKnownToDiffer(a.key, b.key)
}

func areKnownToDiffer[T comparable](a, b T) bool {
	var unknown T
	return a != b && a != unknown && b != unknown
}

// resumedBetween reports whether a poll in that period found the term again, after a time without polls.
func (r *record) resumedBetween(from, to instant) bool {
	return slices.ContainsFunc(r.entry().Gaps, func(g Gap) bool {
		return g.Cause == Unknown && g.End.After(from.time()) && !g.End.After(to.time())
	})
}

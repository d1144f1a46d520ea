package jobtable

import "time"

// HasFailed reports whether a job has failed for the time at which it is next due. The other arguments come from its
// last attempt. After a skip, the failures stay in the table, but belong to an earlier due time.
func HasFailed(nextDue, attemptDue, errorAt time.Time, failures int) bool {
	return nextDue.Equal(attemptDue) && failures > 0 && !errorAt.Before(attemptDue)
}

package jobtable

import (
	"errors"
	"fmt"
	"time"
)

// WhyNoAttempts says why the states of the jobs lack failures and runs. It returns nil if they do not.
func (t Tables) WhyNoAttempts(jobs []Job) error {
	switch {
	case t.Attempts == "":
		return fmt.Errorf(`%w, so failures and runs do not show: "leader-exporter jobs sql" prints its SQL`, ErrNoAttempts)
	case isUnrecorded(jobs):
		return errors.New(`the leader has not recorded its last run, so failures may not show, and it may ignore pauses: ` +
			`run the grants that "leader-exporter jobs sql" prints`)
	default:
		return nil
	}
}

// isUnrecorded reports whether a job has succeeded after the last recorded attempt of any. The leader then cannot write
// the second table.
func isUnrecorded(jobs []Job) bool {
	var lastDue, lastAttempt time.Time
	for _, j := range jobs {
		if j.LastDue.After(lastDue) {
			lastDue = j.LastDue
		}
		if j.Began.After(lastAttempt) {
			lastAttempt = j.Began
		}
	}

	return lastDue.After(lastAttempt)
}

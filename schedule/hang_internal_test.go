package schedule

import "time"

// HangAfter shortens the minute that a function gets after its Timeout. Call it before Run.
func (j *Job) HangAfter(wait time.Duration) *Job {
	j.hangsAfter = wait
	return j
}

package schedule

import (
	"context"
	"time"
)

// rereadEvery is how often a job that waits reads its own row if the cache cannot.
const rereadEvery = time.Minute

// sighting is what was seen of a job's row at one moment. A job that waits compares two of them to notice a change.
type sighting struct {
	due          time.Time
	commanded    time.Time
	databaseTime time.Time // the moment by the database's clock
	localTime    time.Time // the same moment by the replica's clock
}

// hasRow reports whether there was a row to see. The zero sighting stands for a missing row or a failed reading.
func (s sighting) hasRow() bool { return !s.localTime.IsZero() }

// wait returns after d, or earlier if the job should read its row again.
func (j *Job) wait(term context.Context, d time.Duration) {
	end := time.Now().Add(d)
	seen := j.thisTerm.seen
	if !seen.hasRow() {
		sleep(term, d)
		return
	}

	every := viewEvery(term)
	viewed := seen.localTime    // when the cache last tried to read the rows
	confirmed := seen.localTime // when the row was last known to be unchanged
	for time.Until(end) > every && term.Err() == nil {
		sleep(term, time.Until(viewed.Add(every)))
		v := j.thisTerm.cache.currentView(term, j)
		viewed = v.began

		if v.isNewerThan(seen) {
			j.reportCommand(term, v.rows[j.config.Name].commanded)
			if seen.isOutdatedBy(v.rows[j.config.Name]) {
				return
			}
			confirmed = v.began
		}
		if time.Since(confirmed) >= rereadEvery {
			return
		}
	}

	sleep(term, time.Until(end))
}

// isOutdatedBy reports whether the due time has changed, a job that is due has got a command, or the database's clock
// has jumped.
func (s sighting) isOutdatedBy(newer sighting) bool {
	if !newer.due.Equal(s.due) {
		return true
	}

	wasDue := !s.due.After(s.databaseTime)
	if wasDue && !newer.commanded.Equal(s.commanded) {
		return true
	}

	jump := newer.databaseTime.Sub(s.databaseTime) - newer.localTime.Sub(s.localTime)
	return jump.Abs() > time.Second
}

// backoffAfter returns the backoff that follows the last one, or the first backoff if last is zero.
func (j *Job) backoffAfter(last time.Duration) time.Duration {
	doubled := max(2*last, time.Second)
	return min(doubled, j.runner.Every, rereadEvery)
}

// sleep returns after d, or when ctx ends.
func sleep(ctx context.Context, d time.Duration) {
	waiting, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	<-waiting.Done()
}

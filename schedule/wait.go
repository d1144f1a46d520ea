package schedule

import (
	"context"
	"time"
)

// rereadEvery is how often a job that waits reads its own row if the cache cannot.
const rereadEvery = time.Minute

// wait returns after d, or earlier if the job's row has changed since the job saw it.
func (j *Job) wait(term context.Context, d time.Duration) {
	end, every := time.Now().Add(d), viewEvery(term)
	for viewed, confirmed := j.seen.at, j.seen.at; !viewed.IsZero() && time.Until(end) > every && term.Err() == nil; {
		sleep(term, time.Until(viewed.Add(every)))
		v := j.cache.currentView(term, j)
		if viewed = v.began; v.rows != nil && v.began.After(j.seen.at) {
			if confirmed = v.began; j.seen.differs(v.rows[j.config.Name]) {
				return
			}
		}
		if time.Since(confirmed) >= rereadEvery {
			return
		}
	}
	sleep(term, time.Until(end))
}

// differs reports whether the due time has changed, a job that is due has got a command, or the database's clock has
// jumped.
func (s rowState) differs(later rowState) bool {
	return !later.due.Equal(s.due) || !s.due.After(s.now) && !later.commanded.Equal(s.commanded) ||
		(later.now.Sub(s.now)-later.at.Sub(s.at)).Abs() > time.Second
}

// backoff returns the pause that follows the last one.
func (j *Job) backoff(last time.Duration) time.Duration {
	return min(max(2*last, time.Second), j.runner.Every, rereadEvery)
}

func sleep(ctx context.Context, d time.Duration) {
	waiting, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	<-waiting.Done()
}

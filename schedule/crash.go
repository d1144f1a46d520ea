package schedule

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// An attempt without an end was interrupted: its process has crashed, or its replica has lost the lock. Nothing says
// which job has caused a crash, so each one that was running is a suspect. The next leader starts the suspects one at
// a time (turn.go), and this file holds back a job that is interrupted again. life.go says what becomes of the work.

// mayCrash reports whether this attempt and the one before were interrupted. It then counts as a failure.
func (a attempt) mayCrash() bool { return a.isInterrupted && a.interruptions > 1 }

// holdBack returns how long a job that may crash its process must still wait. It warns once for each such attempt.
func (j *Job) holdBack(term context.Context, a attempt, now time.Time) time.Duration {
	if !a.mayCrash() {
		return 0
	}

	delay := a.crashDelay(now)
	if !a.id.is(j.warnedAttempt) {
		j.warnedAttempt = a.id
		j.runner.Logger.WarnContext(term, "background job keeps being interrupted, so it may crash its process",
			slog.String("loop", j.config.Name), termctx.Due(term), slog.Int("times", a.interruptions),
			slog.String("replica", a.replica), slog.Duration("retry_in", delay))
	}
	return delay
}

// crashDelay returns what remains of the wait after an attempt that may have crashed. The wait counts from the stored
// attempt, so that no new leader begins it anew.
func (a attempt) crashDelay(now time.Time) time.Duration {
	const (
		longest     = time.Hour // Package jobtable relies on this limit.
		mostGrowths = 6
	)

	began := a.id.began
	if !a.commanded.Before(began) {
		return 0 // A later command ends the wait.
	}
	if began.After(now) {
		return 0 // A clock that was ahead must not stop the job.
	}

	growths := min(a.interruptions-2, mostGrowths)
	end := began.Add(min(quadruple(time.Second, growths), longest))
	return max(end.Sub(now), 0)
}

// quadruple multiplies d by four, that many times.
func quadruple(d time.Duration, times int) time.Duration { return d << (2 * times) }

// crashError returns the error that the next attempt stores for this one, which could not store any itself.
func (a attempt) crashError() string {
	return jobtable.Shorten(fmt.Sprintf("%d attempts in a row were interrupted, the last one on replica %s: "+
		"the job may crash its process, unless the replicas were killed or lost the lock", a.interruptions, a.replica))
}

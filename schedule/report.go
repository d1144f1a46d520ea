package schedule

import (
	"context"
	"log/slog"
	"time"

	"github.com/plexsphere/leader-exporter/internal/pass"
	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// addMetrics publishes the series of a new job.
func (j *Job) addMetrics() {
	// The job is due until its row says otherwise. With the next due time instead, each restart would hide a job that
	// cannot use its table, or whose Run is never called.
	j.publishedDue.Store(new(j.created))
	j.runner.AddPasses(0, j.config.Timeout, func() (time.Time, bool) {
		return *j.publishedDue.Load(), j.config.Leader.IsLeader()
	})

	// This is a gauge of its own, because the rules remember due times for a day. A canary's must end with the canary.
	firstDue := j.calendar.Next(j.created)
	j.runner.AddFirstDue(func() (time.Time, bool) {
		return firstDue, !j.sawRow.Load() && !j.config.Leader.IsLeader()
	})

	j.runner.Missed(0)
}

// publish shows a reading of the row in the metrics and in the log.
func (j *Job) publish(term context.Context, s state, r row, now time.Time) {
	switch {
	case s == stateTooFar:
		j.publishTooFar(term, r, now)
	case r.exists():
		j.publishedDue.Store(new(later(r.due, r.attempt.pausedUntil)))
	}

	j.publishSuccess(r)

	switch s {
	case stateUnplanned: // The failures go on counting until the job has stored a due time.
	case stateWaiting, stateTooFar:
		j.runner.NotDue()
	case statePaused:
		j.runner.NotDue()
		j.runner.Logger.InfoContext(term, "background job is paused", slog.String("loop", j.config.Name),
			slog.Time("until", r.attempt.pausedUntil))
	case stateDue:
		j.runner.SetFailures(j.thisTerm.failures.count)
	}
}

// publishTooFar warns of the row's due time, and keeps it out of the metric so that the job becomes overdue.
func (j *Job) publishTooFar(term context.Context, r row, now time.Time) {
	// A time in the future was published while the clock was wrong.
	if j.publishedDue.Load().After(now) {
		j.publishedDue.Store(&now)
	}

	j.runner.Logger.WarnContext(term, "background job waits longer than its spec allows",
		slog.String("loop", j.config.Name), slog.Time("due", r.due))
}

// reportRepeat logs that a run is about to repeat an attempt that had no result. A retry follows the line of a failure.
func (j *Job) reportRepeat(term context.Context, r row) {
	cause := "that replica crashed or lost the lock"
	if r.attempt.wasStopped {
		cause = "that replica stopped or stepped down"
	}

	if (r.attempt.isInterrupted || r.attempt.wasStopped) && !j.doneButDue.isFor(r.due) {
		j.runner.Logger.LogAttrs(term, slog.LevelInfo, "background job repeats an unfinished run",
			slog.String("loop", j.config.Name), slog.Time("due", j.dueInZone(r)),
			slog.String("begun_by", r.attempt.replica), slog.Time("begun_at", r.attempt.id.began), slog.String("cause", cause))
	}
}

// publishSuccess shows the last success in the row, which may have been on another replica.
func (j *Job) publishSuccess(r row) {
	if r.lastSuccess.After(j.publishedSuccess) {
		j.publishedSuccess = r.lastSuccess
		j.runner.Succeeded(r.lastSuccess)
	}
}

// reportFailure counts and logs an error that came before any run. One that follows the end of the term is no failure.
func (j *Job) reportFailure(term context.Context, began time.Time, err error) {
	if term.Err() != nil {
		return
	}

	took := time.Since(began)
	j.runner.End(term, took, pass.Failed, j.withRepair(term, err))
}

// reportRun counts a run, and logs its failure.
func (j *Job) reportRun(term context.Context, began time.Time, outcome pass.Outcome, err error) {
	if err != nil && term.Err() != nil {
		outcome = outcome.CutShort()
	}
	j.runner.End(term, time.Since(began), outcome, err)
}

// reportSuccess logs the run for the row's due time, whose next due time has committed.
func (j *Job) reportSuccess(term context.Context, r row, took time.Duration) {
	j.runner.Logger.LogAttrs(term, slog.LevelInfo, "background job has run", slog.String("loop", j.config.Name),
		slog.Time("due", j.dueInZone(r)), slog.Duration("took", took), slog.Bool("extra", j.isExtra(r)))
}

// reportCommand logs the job's latest command once. The table says neither which one it was nor who gave it. One from
// before this term is left out, or each new leader would log it again.
func (j *Job) reportCommand(term context.Context, at time.Time) {
	termBegan := time.UnixMicro(int64(termctx.From(term).Fence))
	if !at.After(termBegan) || at.Equal(j.thisTerm.loggedCommand) {
		return
	}

	j.thisTerm.loggedCommand = at
	j.runner.Logger.InfoContext(term, "background job has received a command", slog.String("loop", j.config.Name),
		slog.Time("at", at.In(j.config.Location)))
}

// reportNoRepeat warns that the job was planned anew, because its due time was that of its last run.
func (j *Job) reportNoRepeat(term context.Context, r row) {
	j.runner.Logger.WarnContext(term, "background job does not repeat the due time of its last run",
		slog.String("loop", j.config.Name), slog.Time("due", j.dueInZone(r)),
		slog.String("hint", "for an extra run, use leader-exporter jobs run, or schedule.RunNow"))
}

// reportSecondLateNil warns of a run that counts as done, although the end of a term may have cut it short twice.
func (j *Job) reportSecondLateNil(term context.Context, r row) {
	j.runner.Logger.WarnContext(term, "background job may be unfinished, but this replica does not repeat it again",
		slog.String("loop", j.config.Name), slog.Time("due", j.dueInZone(r)),
		slog.String("hint", "it has twice returned nil after its term: return an error only if work remains, "+
			"and let the retry skip finished work"))
}

// reportProgress follows a run that has replaced the row r by next.
func (j *Job) reportProgress(term context.Context, r, next row) {
	// The metric already has the end of this run. The next reading must not set it back to the begin.
	j.publishedSuccess = next.lastSuccess

	if missed := next.missed - r.missed; missed > 0 {
		j.runner.Missed(missed)
		j.runner.Logger.WarnContext(term, "background job made up for missed due times",
			slog.String("loop", j.config.Name), slog.Time("due", j.dueInZone(r)), slog.Int64("missed", missed))
	}
}

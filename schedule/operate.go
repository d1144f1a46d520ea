package schedule

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/calendar"
)

// DB is a *pgxpool.Pool or a *pgx.Conn to the database of the jobs.
type DB interface {
	BeginTx(ctx context.Context, options pgx.TxOptions) (pgx.Tx, error)
}

// Ref selects a stored job for [RunNow], [Skip], [Pause], [Resume] and [Remove].
//
// These functions change the job's rows in one transaction, so they work on any replica, and while none runs. The
// leader notices a change within 10 seconds. They never wait for a running job. They fire the triggers of the tables,
// so use the role of your service. Goroutines may call them at once on a pool.
// An error about a missing table or right names the repair.
type Ref struct {
	// Name is Config.Name of the job. Required.
	Name string

	// Election is the name of the job's election, or the key of its lock. Empty means the only election that has a job
	// of that name. If several have one, the error lists their keys.
	Election string

	// Schema is the schema of the tables. Empty means that the search_path decides.
	Schema string
}

var (
	// ErrNoJob is wrapped by the error of an operation whose [Ref] matches no stored job.
	ErrNoJob = errors.New("there is no such job")

	// ErrRunning is wrapped by the error of [RunNow], [Skip] and [Remove] if the job is running. Nothing has changed.
	// They see the run of a job of [New], or a hung one without its transaction, only in the table of [AttemptsSQL].
	ErrRunning = errors.New("the job is running")
)

// RunNow makes the job due now, and ends its wait after a failure or a crash. It returns before the run begins. The
// regular due times stay as they are. It returns an error if the job is paused or running.
func RunNow(ctx context.Context, db DB, job Ref) error {
	return operate(ctx, db, verbRun, job, func(o *operation) error {
		if o.pausedUntil.After(o.now) {
			return errors.New("the job is paused: resume it first")
		}
		if err := o.lockIdle(ctx); err != nil {
			return err
		}

		due := o.now
		if o.due.Before(due) && !o.due.Equal(o.lastDue) { // The leader does not run the last due time again.
			due = o.due
		}

		stored, err := o.setDue(ctx, due, 0)
		if err != nil {
			return err
		}

		// An extra run has no exact time, so the table may round it, but not to a time that stands for another run.
		if isRounded(due, stored.due) && !stored.due.Equal(stored.lastDue) && !o.mayReplaceRegularRun(stored.due) {
			return nil
		}
		return checkStored(o.tables.DueTimes, due, stored.due)
	})
}

// mayReplaceRegularRun reports whether the leader could take the time of an extra run for a later, regular due time.
func (o *operation) mayReplaceRegularRun(extra time.Time) bool {
	c, err := calendar.Stored(o.spec, o.zone)
	if err != nil {
		return extra.Nanosecond() == 0
	}
	return c.Meant(extra).After(extra)
}

// Skip gives up all due times of the job that have passed, and counts them in the column missed. It returns the next
// due time, by the stored spec and time zone. It returns an error if the job is running or not due, or if this program
// cannot load that zone by its name.
func Skip(ctx context.Context, db DB, job Ref) (next time.Time, err error) {
	err = operate(ctx, db, verbSkip, job, func(o *operation) error {
		if err := o.lockIdle(ctx); err != nil {
			return err
		}
		if o.due.After(o.now) {
			return fmt.Errorf("nothing is due before %s: to drop that run, pause the job, and skip it when it is due",
				o.due.UTC().Format(time.RFC3339))
		}

		c, err := calendar.Stored(o.spec, o.zone)
		if err != nil {
			return err
		}

		meant := c.Meant(o.due)
		covered := later(o.now, meant)
		next = c.Next(covered)
		skipped := 1 + c.Count(meant, covered)

		stored, err := o.setDue(ctx, next, skipped)
		if err != nil {
			return err
		}
		return checkStored(o.tables.DueTimes, next, stored.due)
	})
	if err != nil {
		return time.Time{}, err
	}
	return next, nil
}

// Pause keeps the job from starting for the duration d, which must be positive, and returns when the pause ends. It
// replaces an earlier pause. A run that has begun goes on. After the pause, one run makes up for its due times.
//
// Pause needs the table of [AttemptsSQL].
func Pause(ctx context.Context, db DB, job Ref, d time.Duration) (until time.Time, err error) {
	if d <= 0 {
		return time.Time{}, fmt.Errorf("schedule: pause %q: the duration must be positive", job.Name)
	}

	err = operate(ctx, db, verbPause, job, func(o *operation) error {
		until = o.now.Add(d).Truncate(time.Microsecond)
		stored, err := o.setPause(ctx, `$3`, until)
		if err != nil || isRounded(until, stored) {
			return err
		}
		return checkStored(o.tables.DueTimes, until, stored)
	})
	if err != nil {
		return time.Time{}, err
	}
	return until, nil
}

// Resume ends the job's pause, if it has one. It needs the table of [AttemptsSQL].
func Resume(ctx context.Context, db DB, job Ref) error {
	return operate(ctx, db, verbResume, job, func(o *operation) error {
		// The end of the pause stays in the row, so that the job does not count as overdue at once.
		end := o.now.Truncate(time.Second) // No column rounds that into the future.
		stored, err := o.setPause(ctx, `CASE WHEN paused_until > $3 THEN $3 ELSE paused_until END`, end)
		if err != nil || stored.Before(end) {
			return err
		}
		return checkStored(o.tables.DueTimes, end, stored)
	})
}

// Remove deletes what is stored about a job that your service no longer has. If the leader still has the job, it stores
// it again, without its pause. Remove needs the right DELETE, and returns an error if the job is running.
func Remove(ctx context.Context, db DB, job Ref) error {
	return operate(ctx, db, verbRemove, job, func(o *operation) error {
		if err := o.lockIdle(ctx); err != nil {
			return err
		}

		if err := o.deleteFrom(ctx, o.tables.DueTimes); err != nil {
			return err
		}
		if !o.hasAttempts() {
			return nil
		}
		return o.deleteFrom(ctx, o.tables.Attempts)
	})
}

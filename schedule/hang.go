package schedule

import (
	"context"
	"fmt"
	"time"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/pass"
	"github.com/plexsphere/leader-exporter/internal/termctx"
)

// Only the leader knows a job's Timeout, so it tells readers when a function ignores that. It stores an error in the
// open attempt, which neither ends that attempt nor counts as a failure.

// hangSQL dates the error at the begin of its attempt, because a later one would say that the attempt has failed.
// Package jobtable recognises a hang by that date.
const hangSQL = `UPDATE %s SET error = $4, error_at = began` + isAttempt + ` AND ended IS NULL`

// hangsAfter is how long a function may go on after its Timeout. The manual gives that deadline to a last step.
const hangsAfter = time.Minute

// call runs the job's function as a pass, and records it if that hangs. The record can be nil.
func (j *Job) call(term context.Context, record *resultRecord, work func(context.Context) error) (pass.Outcome, error) {
	if record != nil && j.config.Timeout > 0 {
		running, returned := context.WithCancel(term)
		defer returned()

		timeout := time.AfterFunc(j.config.Timeout, func() { record.writeHang(running) })
		defer timeout.Stop()
	}

	return j.runner.Call(term, work)
}

// writeHang follows the Timeout. It waits, and then stores the error, unless running ends first. It repeats both until
// the error is stored, because nothing else would tell readers of the hang.
func (r *resultRecord) writeHang(running context.Context) {
	text := jobtable.Shorten(fmt.Sprintf("the run on replica %s went on for over a minute after its Timeout of %v: "+
		"if that run still hangs, and not in the database, restart its replica; "+
		"pass the job's context to every query and request",
		termctx.From(r.term).Replica, r.job.config.Timeout))

	tries := time.NewTicker(r.job.hangsAfter)
	defer tries.Stop()

	for {
		select {
		case <-running.Done():
			return
		case <-tries.C:
		}

		if r.write(r.job.bypass(), hangSQL, text) == nil { // The job's transaction may still use its slot.
			return
		}
	}
}

package leader

import (
	"context"
	"errors"
	"time"
)

// verify asks the server whether the lock session is still there. If it is, verify renews the term and returns it.
// Otherwise it returns why the lock is lost. During a stop or a step-down it returns neither.
func (r *runner) verify(ctx, checkCtx context.Context) (*term, error) {
	sent := time.Now()
	t := r.elector.currentOrExpire()
	if t == nil { // another goroutine has ended the term since the last check
		switch {
		case r.elector.stopping(ctx):
			return nil, nil
		case r.held.isRefused.Load():
			return nil, errTermOver
		default:
			return nil, r.elector.errStale()
		}
	}

	err := r.verifyHeld(checkCtx, t)
	switch {
	case r.elector.stopping(ctx):
		return nil, nil
	case errors.Is(err, errSharedSession):
		r.elector.endTerm() // before another replica can get the lock
		r.terminateLockBackend(checkCtx)
		return nil, err
	case err != nil:
		return nil, err
	}

	r.held.lastGoodCheck = sent
	r.elector.renew(t, sent)
	return t, nil
}

// verifyHeld asks the server on the lock connection. If there is no answer in time, it ends the term first and only
// then gives up the connection.
func (r *runner) verifyHeld(checkCtx context.Context, t *term) error {
	cut, cancel := context.WithCancelCause(context.WithoutCancel(checkCtx))
	defer cancel(nil)
	disarm := context.AfterFunc(checkCtx, func() {
		r.elector.endTermOf(t)
		cancel(context.Cause(checkCtx))
	})

	err := r.held.verify(cut)
	isInTime := disarm()
	if err == nil && !isInTime {
		return context.Cause(checkCtx)
	}
	return err
}

const hintChecksAnsweredElsewhere = "the checks were answered, but not by the lock's session: " +
	"if a proxy such as Pgpool-II balances reads, make it send all statements of this pool to the primary"

// checksWereAnsweredElsewhere reports whether the server has ended the lock session as idle, although a recent check
// was answered. The server waits for four intervals, so the last check of a leader that was paused or cut off is stale.
func (r *runner) checksWereAnsweredElsewhere(cause error) bool {
	return isIdleSessionTimeout(cause) && !r.elector.isStale(r.held.lastGoodCheck)
}

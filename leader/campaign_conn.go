package leader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"
)

// A standby must not depend on a pool that is full, hangs, or leads to a replaced server. It then asks for the lock on
// a connection outside the pool. [connSelector] decides, and this file carries its decisions out.

// opener returns the function that gets a connection from this source.
func (r *runner) opener(from source) opener {
	switch from {
	case fromNew:
		return r.connectForLock
	case fromSpare:
		return r.takeSpare
	default:
		return r.acquire
	}
}

// nextSource returns the source for the next try of this check. err is the result of the last try.
func (r *runner) nextSource(checkCtx context.Context, last source, err error) source {
	if err != nil && last == fromSpare {
		r.closeSpare()
	}

	next, resetPool := r.connSelector.next(time.Now(), last, r.resultOf(checkCtx, err))
	if resetPool {
		r.pool.Reset()
	}
	return next
}

// resultOf tells the selector what the error of tryLock means.
func (r *runner) resultOf(checkCtx context.Context, err error) tryResult {
	switch {
	case err == nil && r.state == stateGranted:
		return gotLock
	case err == nil:
		return lockIsTaken
	case errors.Is(err, errSessionEnded):
		return sessionEnded
	case errors.Is(err, errRecovery):
		return inRecovery
	case checkCtx.Err() != nil:
		return timedOut
	case errors.Is(err, errPool) && errors.Is(err, context.DeadlineExceeded):
		return poolIsBusy
	case errors.Is(err, errPool):
		return poolRefused
	default:
		return otherFailure
	}
}

// tries is what the tries of one check have returned.
type tries struct {
	last     source
	lastErr  error
	poolErr  error // of the last try on the pool
	spareErr error // of the last try on the spare connection
}

func (t *tries) add(from source, err error) {
	t.last = from
	t.lastErr = err

	switch from {
	case fromPool:
		t.poolErr = err
	case fromSpare:
		t.spareErr = err
	}
}

// endCampaign keeps the spare connection only while it is in use. It returns why the check has failed.
func (r *runner) endCampaign(ctx context.Context, tried tries) error {
	switch {
	case tried.last != fromSpare:
		r.closeSpare()
	case tried.spareErr == nil && tried.poolErr != nil:
		message := fmt.Sprintf("leader: acquire lock connection: %v, so the elector uses its own", tried.poolErr)
		r.logger.WarnContext(ctx, message) //nolint:sloglint // the runbooks expect the cause in the message
	}

	if tried.lastErr == nil {
		return nil
	}
	return cmp.Or(tried.spareErr, tried.lastErr)
}

// takeSpare returns the connection that a standby keeps while the pool fails, or a new one.
func (r *runner) takeSpare(ctx, checkCtx context.Context) (*session, error) {
	s := r.spare
	r.spare = nil
	if s == nil {
		var err error
		s, err = r.connectForLock(ctx, checkCtx)
		if err != nil {
			return nil, err
		}
	}

	s.giveBack = func() {
		s.isProven = false // the proof is good for one try
		r.spare = s
	}
	return s, nil
}

func (r *runner) closeSpare() {
	if s := r.spare; s != nil {
		r.spare = nil
		s.close()
	}
}

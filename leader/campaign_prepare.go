package leader

import (
	"context"
	"errors"
	"fmt"
)

// A standby may have to prepare before it can take the lock or wait for it: it probes a pooler (pooler.go), or begins
// to listen for a release (listener.go). Either uses up its connection, so it then tries the lock again on another.

var errThroughPooler = errors.New("through a connection pooler")

// probeAndTryAgain tries the lock through the pooler, if that keeps sessions.
func (r *runner) probeAndTryAgain(ctx, checkCtx context.Context, s *session, open opener) error {
	if err := r.probePooler(ctx, checkCtx, s); err != nil {
		return err
	}
	return r.tryAgain(ctx, checkCtx, open)
}

// listenAndTryAgain turns s into the listener. The lock may be released before the standby listens, so it tries again.
func (r *runner) listenAndTryAgain(ctx, checkCtx context.Context, s *session, open opener) error {
	if r.route.needsProbe(s) { // a shared backend must not be left listening
		return r.probeAndTryAgain(ctx, checkCtx, s, open)
	}

	if err := r.subscribe(checkCtx, s); err != nil {
		return err
	}
	return r.tryAgain(ctx, checkCtx, open)
}

// tryAgain is tryLock after either preparation. If a pooler is in between, it has just proven that it keeps sessions.
func (r *runner) tryAgain(ctx, checkCtx context.Context, open opener) error {
	if r.route.isDirect {
		return r.tryLock(ctx, checkCtx, open)
	}

	err := r.tryLock(ctx, checkCtx, proven(open))
	if err != nil && !errors.Is(err, errThroughPooler) {
		return fmt.Errorf("%w: %w", errThroughPooler, err)
	}
	return err
}

// proven returns an opener whose sessions need no probe.
func proven(open opener) opener {
	return func(ctx, checkCtx context.Context) (*session, error) {
		s, err := open(ctx, checkCtx)
		if err != nil {
			return nil, err
		}

		s.isProven = true
		return s, nil
	}
}

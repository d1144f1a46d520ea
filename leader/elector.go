package leader

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/lockkey"
)

// Elector takes part in the election of one leader. Create it with [New], then call [Elector.Run].
type Elector struct {
	pool          *pgxpool.Pool
	interval      time.Duration
	logger        *slog.Logger
	metrics       metrics
	key           lockkey.Key
	name          string
	wakeOnRelease bool
	statements    statements
	hooks         hooks
	passes        atomic.Int64 // running calls of Do
	drains        sync.Map     // for each context of WithDrain, the one that begins the drain

	// Only Run uses these.
	held         *session    // not nil while the server may hold the lock for this replica
	succession   *succession // not nil while the replica has the lock and waits for its term
	lastNumber   uint64      // of the last term of this replica
	nextLook     time.Time   // when the leader looks again where new connections lead
	failedLooks  int         // in a row
	listener     *listener   // of a standby with WakeOnRelease
	isDirect     bool        // no pooler is between the elector and the server, as last seen
	behindPooler bool        // the lock was last refused through a pooler
	sharedUntil  time.Time   // when to probe a pooler again that does not keep sessions

	reportedHolder bool // a log line has told who has the lock
	probedPooler   bool // while another replica led

	chooser chooser
	spare   *session // on which a standby asks while the pool fails
	primary string   // when the primary that answered last was started
	fitness fitness

	// guards the fields below, the gauge of the leader, and the contexts of the current term
	mu              sync.Mutex
	current         atomic.Pointer[term] // nil on a standby; written under mu, read by any goroutine
	nextTermBegan   chan struct{}        // closed when the next term begins; nil if nobody waits for that
	running         bool
	interrupt       context.CancelFunc // ends the current wait of Run; nil before the first
	pendingStepDown *stepDownRequest
	cooldownUntil   time.Time // the replica does not ask for the lock before
}

// Run takes part in the election until ctx ends. It checks once at the start and then every [Config.CheckInterval].
// Each failed check logs one warning; no database fault makes Run return.
//
// When ctx ends, Run ends the term, unlocks, closes the lock connection and returns nil. That takes about 2 s at most,
// even if the server does not answer.
//
// A panic, for example in the Logger or in a hook of the Pool, also ends the term and closes the lock connection. You
// can call Run again after it returned or panicked. A call while another Run is active returns an error.
func (e *Elector) Run(ctx context.Context) error {
	if !e.startRun() {
		return errors.New("leader: run: this elector is already running")
	}
	defer e.endRun()
	defer e.closeSpare()
	defer e.cleanupAfterPanic(ctx)
	grace, stop := e.graceContext(ctx)
	defer stop()
	for due := time.Now(); ; {
		e.check(ctx, grace)
		due = e.nextCheck(due)
		if !e.await(ctx, grace, due) {
			e.closeListener()
			e.unlock(grace, false)
			return nil
		}
	}
}

// Key returns the key of the election's lock. Safe for concurrent use.
func (e *Elector) Key() lockkey.Key { return e.key }

// nextCheck returns when the check after the one that was due at the given time is due: an interval later, or now if
// that is already over. A check that came early does not move the next one.
//
// A standby behind a pooler checks twice as often. When the lock is free, it must first probe the pooler, which takes
// up to half an interval, and it should still lead within one interval.
func (e *Elector) nextCheck(due time.Time) time.Time {
	now := time.Now()
	if e.succession != nil {
		return now.Add(e.succession.pause)
	}
	next := due.Add(e.interval)
	if e.held == nil && e.behindPooler {
		next = due.Add(e.interval / 2)
	}
	switch {
	case now.Before(due):
		return due
	case next.Before(now):
		return now
	default:
		return next
	}
}

// check verifies the lock on the leader and asks for it on a standby.
func (e *Elector) check(ctx, grace context.Context) {
	if ctx.Err() != nil {
		return
	}
	limit, timeout := e.interval, fmt.Errorf("no answer within one check interval (%v)", e.interval)
	if e.succession != nil && e.interval < successionTimeout {
		limit, timeout = successionTimeout, fmt.Errorf("no answer within %v", successionTimeout)
	}
	bounded, cancel := context.WithTimeoutCause(grace, limit, timeout)
	defer cancel()
	switch {
	case e.succession != nil:
		if err := e.succeed(ctx, bounded); err != nil {
			e.closeLockSession()
			e.warnNoLock(ctx, err)
		}
	case e.held != nil:
		e.verify(ctx, bounded)
	case !e.coolingDown() && !e.isDraining():
		e.warnNoLock(ctx, e.campaign(ctx, bounded))
	}
}

// await waits until the next check is due and then returns true. Meanwhile it handles step-downs and the end of the
// lock session. It returns false if ctx has ended.
func (e *Elector) await(ctx, grace context.Context, due time.Time) bool {
	for {
		released, err := e.listen(ctx, due)
		switch {
		case ctx.Err() != nil:
			return false
		case e.stepDownPending():
			e.stepDown(grace)
		case err != nil:
			e.demote(ctx, err)
		case released || !time.Now().Before(due):
			return true
		}
	}
}

// listen waits on the lock session or on the listener, if there is one. It returns when that session ends or reports a
// release, when the next check is due, when ctx ends, or when StepDown is called. It starts no goroutine, so that a
// panic in a hook of the pool unwinds Run.
func (e *Elector) listen(ctx context.Context, due time.Time) (released bool, err error) {
	wake, interrupt := context.WithDeadline(ctx, due)
	defer interrupt()
	e.setInterrupt(interrupt)
	switch {
	case e.held != nil:
		return false, e.held.awaitEnd(wake)
	case e.listener != nil:
		return e.listener.awaitRelease(wake)
	default:
		<-wake.Done()
		return false, nil
	}
}

// verify is the check of the leader. If a stop or a step-down has already ended the term, verify does nothing: await
// will give the lock back.
func (e *Elector) verify(ctx, bounded context.Context) {
	sent := time.Now()
	t := e.leading()
	if t == nil && !e.stopping(ctx) {
		cause := e.errStale()
		if e.held.isRefused.Load() {
			cause = errTermOver
		}
		e.demote(ctx, cause)
	}
	if t == nil {
		return
	}
	err := e.verifyHeld(bounded, t)
	switch {
	case e.stopping(ctx):
	case err != nil:
		if errors.Is(err, errSharedSession) {
			e.endTerm() // before another replica can get the lock
			e.terminateLockBackend(bounded)
		}
		e.demote(ctx, err)
	default:
		e.renew(t, sent)
		isLeading, err := e.yieldIfUnfit(ctx, bounded, t)
		if isLeading && err == nil {
			err = e.lookIfDue(ctx, bounded, e.interval)
		}
		if err != nil && !e.stopping(ctx) {
			e.demote(ctx, err)
		}
	}
}

// verifyHeld asks the server on the lock connection. If there is no answer in time, it ends the term first and only
// then gives up the connection.
func (e *Elector) verifyHeld(bounded context.Context, t *term) error {
	cut, cancel := context.WithCancelCause(context.WithoutCancel(bounded))
	defer cancel(nil)
	inTime := context.AfterFunc(bounded, func() {
		e.endTermOf(t)
		cancel(context.Cause(bounded))
	})
	err := e.held.verify(cut)
	if !inTime() && err == nil {
		err = context.Cause(bounded)
	}
	return err
}

// stopping reports whether Run must give the lock back, because ctx ended or StepDown was called. Both can be seen here
// before the term ends, or at the same moment.
func (e *Elector) stopping(ctx context.Context) bool { return ctx.Err() != nil || e.stepDownPending() }

// demote ends the term and closes the lock session. On a standby it closes the listener.
func (e *Elector) demote(ctx context.Context, cause error) {
	if e.held == nil {
		e.closeListener()
		return
	}
	pid := e.held.pid
	e.endTerm()
	e.closeLockSession()
	e.logger.WarnContext(ctx, "background leader lock lost",
		slog.Uint64("pid", uint64(pid)), slog.Any("error", cause))
}

package leader

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"
)

// errSessionEnded marks an error of a session that ended before or during the lock statement. pgxpool tests a
// connection only if it was idle for a second. So after a quick restart of the server a standby would get a dead one
// and lose a check.
var errSessionEnded = errors.New("the session has ended")

// errRecovery marks an answer of a hot standby server.
var errRecovery = errors.New("the server is in recovery (a hot standby): its advisory locks are not the primary's")

// intervalsWithoutPool is how long a standby asks on a connection of its own, after the pool gave no answer in time.
const intervalsWithoutPool = 12

// campaign is the check of a standby: it asks for the lock. bounded outlives ctx, so that an answer can still arrive.
//
// After a failover, the connections of the pool may lead to the old server, while new ones reach the new primary. The
// application can also fill the pool, and its hooks can refuse or hang. Then the elector uses a connection of its own.
func (e *Elector) campaign(ctx, bounded context.Context) error {
	if e.poolFull && e.pool.Stat().TotalConns() == 0 { // it may have been closed
		e.avoidPoolUntil = time.Time{}
	}
	if time.Now().Before(e.avoidPoolUntil) {
		return e.campaignWithoutPool(ctx, bounded)
	}
	hadRoom := e.freePlaces() > 0
	err := e.tryLock(ctx, bounded, e.acquire, false)
	isLate := bounded.Err() != nil || errors.Is(err, context.DeadlineExceeded)
	switch {
	case ctx.Err() != nil:
	case errors.Is(err, errSessionEnded):
		err = e.tryLock(ctx, bounded, e.connectForLock, false)
	case errors.Is(err, errRecovery):
		if err = e.tryLock(ctx, bounded, e.connectForLock, false); err == nil {
			e.leaveStandby()
		}
	case err != nil && bounded.Err() != nil, errors.Is(err, errPool):
		pause := intervalsWithoutPool * e.interval
		if !isLate { // a hook that refuses can cost the pool all its connections each time
			pause = max(pause, time.Hour)
		}
		e.avoidPoolUntil, e.poolHung, e.poolFull = time.Now().Add(pause), isLate && hadRoom, !hadRoom
		if bounded.Err() != nil {
			return err
		}
		if err := e.campaignWithoutPool(ctx, bounded); err != nil || e.avoidPoolUntil.IsZero() {
			return err
		}
		//nolint:sloglint // the spec asks for this very text as the message
		e.logger.WarnContext(ctx, fmt.Sprintf("leader: acquire lock connection: %v, so the elector uses its own", err))
		return nil
	}
	e.closeSpare()
	return err
}

// leaveStandby resets the pool, because its other connections lead to the standby server too. On a standby replica it
// does so once in 12 intervals: an address can lead to the primary and to standby servers in turn, for good.
func (e *Elector) leaveStandby() {
	const intervalsBetweenResets = 12
	if now := time.Now(); e.held != nil || now.After(e.nextReset) {
		e.nextReset = now.Add(intervalsBetweenResets * e.interval)
		e.pool.Reset()
	}
}

// campaignWithoutPool asks for the lock on a connection of the elector. If that fails, it tries the pool again.
func (e *Elector) campaignWithoutPool(ctx, bounded context.Context) error {
	err := e.tryLock(ctx, bounded, e.takeSpare, false)
	if errors.Is(err, errSessionEnded) {
		err = e.tryLock(ctx, bounded, e.takeSpare, false)
	}
	if err == nil {
		if e.held != nil && e.poolHung {
			e.pool.Reset() // the work of this replica needs connections that do not hang
		}
		return nil
	}
	e.closeSpare()
	switch {
	case e.poolHung && e.freePlaces() <= 1: // a connection that hangs keeps its place for 15 s, and the work needs one
	case bounded.Err() != nil:
		e.avoidPoolUntil = time.Time{} // the pool is no worse
	case ctx.Err() == nil && e.tryLock(ctx, bounded, e.acquire, false) == nil:
		e.avoidPoolUntil = time.Time{} // the pool works again, and the server may have no room for a new connection
		return nil
	}
	return err
}

// warnNoLock counts and logs a failed check of a standby.
func (e *Elector) warnNoLock(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		e.metrics.failed.Inc()
		//nolint:sloglint // the spec asks for this very text as the message
		e.logger.WarnContext(ctx, fmt.Sprintf("leader: acquire lock connection: %v", err))
	}
}

// tryLock asks for the lock. If the server grants it, tryLock sets held. If another session has the lock, it returns no
// error.
//
// ctx ends the wait for a connection. After the lock statement was sent, only bounded ends the wait, because the answer
// decides whether the session holds the lock. viaPooler says that a pooler is in between and keeps sessions.
func (e *Elector) tryLock(ctx, bounded context.Context, open opener, viaPooler bool) error {
	s, err := open(ctx, bounded)
	if err != nil {
		return err
	}
	outcome, rest, err := e.askForLock(bounded, s, viaPooler)
	if err != nil {
		return err
	}
	switch outcome {
	case outcomeGranted:
		return e.hold(bounded, s, rest)
	case outcomePooled:
		e.isDirect = false
		return e.tryThroughPooler(ctx, bounded, open, s)
	case outcomeRefused:
		e.behindPooler = !e.isDirect
		switch {
		case !e.isDirect && !viaPooler && !e.probedPooler: // to warn while another replica still leads
			e.probedPooler = true
			return e.probePooler(ctx, bounded, s)
		case !e.wakeOnRelease || e.listens(bounded):
			s.release()
			e.reportHolder(ctx, bounded, open)
			return nil
		case !e.isDirect && !viaPooler:
			return e.tryThroughPooler(ctx, bounded, open, s) // a shared backend must not be left listening
		}
		if err := e.subscribe(bounded, s); err != nil {
			return err
		}
		return e.tryLock(ctx, bounded, open, viaPooler) // the lock may have been released before the standby listened
	case outcomeRecovery:
		s.release()
		return errRecovery
	default:
		s.close()
		return e.outcomeError(outcome, s.pid)
	}
}

// tryThroughPooler asks for the lock on a new connection if the pooler of s keeps sessions.
func (e *Elector) tryThroughPooler(ctx, bounded context.Context, open opener, s *session) error {
	if err := e.probePooler(ctx, bounded, s); err != nil {
		return err
	}
	if err := e.tryLock(ctx, bounded, open, true); err != nil {
		return fmt.Errorf("through a connection pooler: %w", err)
	}
	return nil
}

// reportHolder logs who has the lock, once until this replica gets it. It helps if that is no replica of this service.
func (e *Elector) reportHolder(ctx, bounded context.Context, open opener) {
	if e.reportedHolder || ctx.Err() != nil {
		return
	}
	e.reportedHolder = true
	holders, err := e.lookForLeader(ctx, bounded, open)
	if err != nil || len(holders) == 0 {
		return
	}
	level := slog.LevelInfo
	if holders[0].pid == 0 { // a prepared transaction, which no server ends by itself
		level = slog.LevelWarn
	}
	e.logger.Log(ctx, level, "background leader lock is taken", slog.String("holder", names(holders)))
}

// lookForLeader asks the server who has the lock. It releases its connection before it returns, because the Logger may
// panic.
func (e *Elector) lookForLeader(ctx, bounded context.Context, open opener) ([]holder, error) {
	if !e.isDirect { // the statement can tie the connection to its backend
		open = e.connect
	}
	s, err := open(ctx, bounded)
	if err != nil {
		return nil, err
	}
	defer s.release()
	return s.lookForHolders(bounded, e.statements.leaders())
}

// askForLock sends the lock statement and splits its answer. Without an answer, or after a panic, it closes the
// connection: a session lock survives an error, a rollback and a cancelled statement.
func (e *Elector) askForLock(bounded context.Context, s *session, viaPooler bool) (outcome, rest string, err error) {
	answered := false
	defer func() {
		if !answered {
			s.close()
		}
	}()
	sent := time.Now()
	answer, err := e.sendLockStatement(bounded, s, viaPooler)
	switch {
	case err != nil && s.conn.IsClosed() && bounded.Err() == nil:
		return "", "", fmt.Errorf("%w: %w", errSessionEnded, err)
	case err != nil:
		return "", "", err
	}
	answered = true
	if strings.Contains(answer, "@") { // see withClock
		before := e.primary
		if e.primary = answer[strings.LastIndexByte(answer, ' ')+1:]; before != "" && before != e.primary {
			e.pool.Reset() // its connections to the previous server could hang
		}
	}
	outcome, rest, _ = strings.Cut(e.metrics.terms.readClock(answer, sent), " ")
	return outcome, rest, nil
}

// sendLockStatement asks for the lock. If a pooler is in between that was not probed yet, it only asks whether the lock
// is free. Behind a pooler, the leader's checks look for the token that the statement leaves on the session.
func (e *Elector) sendLockStatement(bounded context.Context, s *session, viaPooler bool) (string, error) {
	if viaPooler {
		s.token = rand.Text()
		return s.ask(bounded, e.statements.lockThroughPooler(s.token, e.lastNumber+1))
	}
	if !e.isDirect {
		answer, err := s.askQualified(bounded, e.statements.isPooled(s.pid))
		if err != nil || answer != outcomeDirect {
			return answer, err
		}
		e.isDirect = true
	}
	return s.ask(bounded, e.statements.lockDirectly(s.pid, e.lastNumber+1))
}

// hold keeps the session that was granted the lock.
func (e *Elector) hold(bounded context.Context, s *session, grant string) error {
	if _, err := fmt.Sscanf(grant, "%d %d %d %d", &s.pid, &s.number, &s.started, &s.database); err != nil {
		s.close()
		return fmt.Errorf("unexpected grant %q of the lock statement: %w", grant, err)
	}
	if err := s.detach(bounded, func() {}); err != nil {
		return err
	}
	e.held, e.lastNumber, e.nextLook, e.failedLooks = s, s.number, time.Time{}, 0
	e.succession, e.reportedHolder = &succession{granted: time.Now()}, false
	return nil
}

// outcomeError explains why the elector closed a session that answered with this outcome.
func (e *Elector) outcomeError(outcome string, pid uint32) error {
	switch outcome {
	case outcomeAlreadyHeld:
		return fmt.Errorf("session %d already held lock %v by another use of the pool: "+
			"closed it, such a lock is no leadership", pid, e.key)
	case outcomeUnheld:
		return fmt.Errorf("the server granted lock %v but pg_locks does not show it for session %d: "+
			"its advisory locks cannot be trusted", e.key, pid)
	default:
		return fmt.Errorf("unexpected outcome %q of the lock statement", outcome)
	}
}

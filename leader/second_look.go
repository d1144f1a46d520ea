package leader

import (
	"context"
	"errors"
	"time"

	"github.com/plexsphere/leader-exporter/internal/pgconnect"
)

// The leader's checks prove that a server answers on the lock session. They do not prove that new connections reach the
// same server: after a failover or a switchover, the old one may keep its sessions for minutes. So now and then the
// leader opens a new connection and asks whether its term goes on there. Only a clear answer ends the term: a
// connection that fails, or one to a standby, proves nothing.
//
// The first look comes with the first check of a term, because the lock may have been granted on an old session of the
// pool. A leader that steps down after a look resets the pool. Otherwise it could get the lock on the next old session.

// intervalsBetweenLooks is how many check intervals pass between two looks.
const intervalsBetweenLooks = 12

// lookAgain returns an error if new connections reach a server on which the term is over.
//
// It gives up when ctx ends or StepDown is called, so that there is time left for the unlock.
func (e *Elector) lookAgain(ctx, bounded context.Context) error {
	bounded, cancel := context.WithTimeout(bounded, e.interval/2)
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	e.setInterrupt(cancel)
	s, err := e.connect(bounded, bounded)
	if err != nil {
		return pgconnect.ShuttingDown(e.held.conn, err)
	}
	defer s.close()
	sent := time.Now()
	answer, err := s.ask(bounded, e.statements.secondLook(e.held))
	switch answer = e.metrics.terms.readClock(answer, sent); {
	case err != nil:
		return nil //nolint:nilerr // a connection that fails proves nothing
	case answer == outcomeOtherServer:
		return errors.New("new connections reach another server than the lock session")
	case answer == outcomeFree:
		return errors.New("the server no longer has the lock of this term")
	default:
		return nil
	}
}

// isLookDue reports whether it is time for another look, and plans the next.
func (e *Elector) isLookDue() bool {
	now := time.Now()
	if now.Before(e.nextLook) {
		return false
	}
	e.nextLook = now.Add(intervalsBetweenLooks * e.interval)
	return true
}

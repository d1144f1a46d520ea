package leader

import (
	"fmt"
	"strings"
	"time"
)

// The outcomes with which the statements answer.
const (
	outcomeGranted  = "granted"  // the session has the lock
	outcomeRefused  = "refused"  // another session has it
	outcomeRecovery = "recovery" // the server is a hot standby
	outcomePooled   = "pooled"   // a pooler is in between, so the statement has taken no lock
	outcomeDirect   = "direct"   // no pooler is in between

	outcomeAlreadyHeld = "held"   // the session had the lock before it asked
	outcomeUnheld      = "unheld" // a lock step failed that cannot fail on PostgreSQL

	outcomeFree        = "free"         // nobody holds the barrier, or the term lock, for which the statement has asked
	outcomeBlocked     = "blocked"      // somebody does
	outcomeLeftovers   = "leftovers"    // free, but marked transactions of earlier terms are open
	outcomeOtherServer = "other server" // than the one that granted the lock
)

// lockResult is what the server says to the lock statement or to a primary check.
type lockResult struct {
	outcome string
	grant   grant       // only with outcomeGranted
	clock   serverClock // zero if the answer has none
}

// grant describes the session that got the lock, and its term.
type grant struct {
	pid      uint32 // of the backend
	fence    uint64 // of the term
	started  int64  // when the server started, in microseconds since 1970
	database int32  // a hash of the database's name
}

// serverClock is a reading of a server's clock.
type serverClock struct {
	now    time.Time
	server string // when the server started, which tells it from others
}

// parseLockResult reads one of these forms. The server of package leadertest sends no clock.
//
//	other server
//	refused@<now> <server>
//	granted <pid> <fence> <started> <database> @<now> <server>
func parseLockResult(text string) (lockResult, error) {
	outcome, clock, _ := strings.Cut(text, "@")
	res := lockResult{outcome: outcome, clock: parseClock(clock)}

	word, details, _ := strings.Cut(outcome, " ")
	if word != outcomeGranted {
		return res, nil
	}

	res.outcome = outcomeGranted
	g := &res.grant
	if _, err := fmt.Sscanf(details, "%d %d %d %d", &g.pid, &g.fence, &g.started, &g.database); err != nil {
		return lockResult{}, fmt.Errorf("unexpected grant %q of the lock statement: %w", details, err)
	}
	return res, nil
}

// parseClock reads the value of clockSQL.
func parseClock(text string) serverClock {
	seconds, server, _ := strings.Cut(text, " ")
	sinceEpoch, err := time.ParseDuration(seconds + "s")
	if err != nil {
		return serverClock{server: server}
	}
	return serverClock{now: time.Unix(0, int64(sinceEpoch)), server: server}
}

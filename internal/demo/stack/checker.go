package stack

import (
	"fmt"
	"time"
)

// settleTime is how long the replicas and the exporter may disagree before the checker reports it. They learn of a
// handover one after the other.
const settleTime = 500 * time.Millisecond

// checker compares successive observations. It reports changes, and an error if several replicas lead for too long.
type checker struct {
	narration
	overlapLimit
	succession
}

func newChecker(overlap time.Duration) checker {
	return checker{overlap: overlap}
}

// check returns a line if something changed, and an error if several replicas have led for longer than the overlap.
func (c *checker) check(o Observation) (line string, err error) {
	isNews := c.isNews(o)
	hasNewLeader, handover := c.follow(o)
	if isNews || hasNewLeader {
		line = o.String() + handover
	}

	return line, c.checkOverlap(o)
}

// narration decides which observations to report.
type narration struct {
	last     string    // the last observation
	since    time.Time // when it was made for the first time
	reported string    // the last observation that was news
}

// isNews is true once for each change. A disagreement must first last for the settleTime.
func (n *narration) isNews(o Observation) bool {
	text := o.String()
	if text != n.last {
		n.last = text
		n.since = o.at
	}

	hasSettled := o.Agrees() || o.at.Sub(n.since) >= settleTime
	if text == n.reported || !hasSettled {
		return false
	}

	n.reported = text
	return true
}

// overlapLimit times how long several replicas claim to lead.
type overlapLimit struct {
	overlap  time.Duration // how long they may
	doubleAt time.Time     // when a second replica began to claim to lead; zero while at most one does
}

func (l *overlapLimit) checkOverlap(o Observation) error {
	switch {
	case len(o.claims) <= 1:
		l.doubleAt = time.Time{}
	case l.doubleAt.IsZero():
		l.doubleAt = o.at
	case o.at.Sub(l.doubleAt) > l.overlap:
		return fmt.Errorf("%d replicas have claimed to lead for %v, more than the documented overlap of %v",
			len(o.claims), o.at.Sub(l.doubleAt).Round(time.Millisecond), l.overlap)
	}

	return nil
}

// succession follows the leaders on which the replicas and the exporter agree.
type succession struct {
	holder  string    // the replica that leads or led last
	session string    // its name and backend
	changes int       // number of leader changes
	freeAt  time.Time // when the last claim to lead ended; zero while there is a leader
}

// follow reports whether a new session leads. If nobody led just before it, handover says for how long.
func (s *succession) follow(o Observation) (isNew bool, handover string) {
	if len(o.claims) == 0 && s.freeAt.IsZero() {
		s.freeAt = o.at
	}
	if !o.Agrees() {
		return false, ""
	}

	session := fmt.Sprint(o.Holder, o.pid)
	isNew = session != s.session
	if isNew && s.session != "" {
		s.changes++
		if !s.freeAt.IsZero() {
			handover = fmt.Sprintf("; handed over in %v", o.at.Sub(s.freeAt).Round(10*time.Millisecond))
		}
	}

	s.holder = o.Holder
	s.session = session
	s.freeAt = time.Time{}
	return isNew, handover
}

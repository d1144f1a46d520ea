package lockwatch

import "time"

// Reason is a key of Snapshot.Failures.
//
// Deprecated: Use string.
type Reason = string

// The keys of Snapshot.Failures.
//
// Deprecated: Use the strings that Snapshot.Failures lists.
const (
	ReasonConnect    Reason = reasonConnect
	ReasonAuth       Reason = reasonAuth
	ReasonTimeout    Reason = reasonTimeout
	ReasonPermission Reason = reasonPermission
	ReasonQuery      Reason = reasonQuery
)

// Reasons returns the keys of Snapshot.Failures.
//
// Deprecated: Range over Snapshot.Failures, which always has all keys.
func Reasons() []Reason {
	return []Reason{ReasonConnect, ReasonAuth, ReasonTimeout, ReasonPermission, ReasonQuery}
}

// Fresh reports whether the last poll succeeded and is still recent at that time.
//
// Deprecated: Call [Watcher.Snapshot] again. Its Err is set if the last poll is too old.
func (s Snapshot) Fresh(now time.Time) bool {
	s.lastPollTime = max(s.lastPollTime, s.Took)
	return s.Up && s.at(now).Up
}

func (s *Snapshot) fillDeprecated(took time.Duration) {
	s.fillUp()
	s.Took = took
	for i := range s.Locks {
		s.Locks[i].Expected = s.Locks[i].HasExpectedNames
	}
}

func (s *Snapshot) fillUp() { s.Up = s.Err == nil }

func (s *Snapshot) fillServerTime(now time.Time) { s.ServerTime = now }

func (s *Snapshot) fillServerTimeOf(answered []question) {
	if len(answered) > 0 && !answered[0].status.serverNow.IsZero() {
		s.ServerTime = answered[0].status.serverNow
	}
}

func (t *Term) fillDeprecated(activity Activity) {
	t.After = t.StartedAfter
	t.Holder.TermStart = t.Start
	t.Holder.HeartbeatAge = -1
	if activity.HeartbeatAge != nil {
		t.Holder.HeartbeatAge = *activity.HeartbeatAge
	}
}

// fromDeprecated completes a term of Config.Resume that has its start only in the deprecated fields.
func (t Term) fromDeprecated() Term {
	if t.Start.IsZero() {
		t.StartedAfter = t.After
		t.Start = t.Holder.TermStart
	}
	return t
}

// withoutDeprecated returns a holder that stays equal from poll to poll. Programs compare holders with ==.
func (h Holder) withoutDeprecated() *Holder {
	h.TermStart = time.Time{}
	h.HeartbeatAge = 0
	return &h
}

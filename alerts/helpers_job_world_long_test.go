//go:build long

package alerts_test

import (
	"cmp"
	"fmt"
	"slices"
)

// job says what happens to a scheduled job, which is first due when the faults begin.
type job struct {
	every, takes, timeout int
	fails                 span // runs that end in this time
	hangs                 int  // runs that begin after this time never end
	crashes               bool // each run ends its process
	idle                  bool // no run begins
	paused                span
	rollouts              int  // the time between two
	dropped               int  // from then on, no replica has the job
	removed               int  // when an operator deletes its rows
	lacking               bool // the replica that leads lacks the job
	unstored              bool // so has each leader before it, and there is no row
	unreadable            bool // the standby cannot read the table
	withdrawn             int  // when the standby stops
	noAttempts            bool // there is no such table
}

// jobState is the job at one moment.
type jobState struct {
	due, began, ended, next int // in the tables, and when the leader tries next
	failures, crashes       int
	leader, ok, failed      int // the index of the replica, and what it has counted
	running                 bool
}

// play returns a world with a leader and a standby, in which all that happens until the end.
func (j job) play(end int) world {
	w := world{replicas: []replica{
		{instance: "0", lives: span{-hour * minute, forever}, terms: []span{{-hour * minute, forever}}},
		{instance: "standby", lives: span{-hour * minute, cmp.Or(j.withdrawn, forever)}},
	}}
	s, states := jobState{due: begins, next: begins}, make([]jobState, end)
	replace := func(now int) {
		old := &w.replicas[s.leader]
		old.lives[1], old.terms[0][1] = now, now
		s.leader, s.ok, s.failed, s.running, s.next = len(w.replicas), 0, 0, false, max(s.due, now+1)
		lives := span{now, forever}
		w.replicas = append(w.replicas, replica{instance: fmt.Sprint(now), lives: lives, terms: []span{lives}})
	}
	for now := range end {
		switch {
		case now > 0 && (now == j.dropped || j.rollouts > 0 && now%j.rollouts == 0):
			if s.running {
				s.ended = now
			}
			replace(now)
		case s.running && j.hangs > 0 && s.began > j.hangs:
		case s.running && j.crashes:
			replace(now)
			s.next = now + min(1<<(2*s.crashes), hour*minute)
			s.crashes, s.failures = s.crashes+1, s.crashes
		case s.running && now >= s.began+j.takes && j.fails.has(now):
			s.running, s.ended, s.failures, s.failed = false, now, s.failures+1, s.failed+1
			s.next = now + min(5*s.failures, minute)
		case s.running && now >= s.began+j.takes:
			s.running, s.ended, s.failures, s.ok = false, now, 0, s.ok+1
			s.due = j.dueAfter(s.began)
			s.next = s.due
		case !s.running && !j.idle && now >= s.next && !j.paused.has(now) && j.isOn(w.replicas[s.leader], now):
			s.running, s.began, s.ended = true, now, 0
		}
		states[now] = s
	}
	w.ofEach = func(r replica, now int, export exportFunc) { j.exportReplica(r, states[now], now, export) }
	w.ofLock = func(now int, export exportFunc) { j.exportVerdict(states, now, export) }
	return w
}

func (j job) dueAfter(now int) int { return begins + ((now-begins)/j.every+1)*j.every }

func (j job) isOn(r replica, now int) bool {
	return (j.dropped == 0 || now < j.dropped) && (!j.lacking || r.terms == nil)
}

func (j job) exportReplica(r replica, s jobState, now int, export exportFunc) {
	leads := slices.ContainsFunc(r.terms, func(term span) bool { return term.has(now) })
	if r.terms == nil && (j.unstored || j.unreadable) {
		export("plexsphere_background_loop_first_due_timestamp_seconds", `,loop="invoices"`, begins)
	}
	metric := func(present bool, name, labels string, value int) {
		if present && j.isOn(r, now) {
			export("plexsphere_background_loop_"+name, `,loop="invoices"`+labels, value*one(leads))
		}
	}
	due, failures := s.due, s.failures
	if j.paused.has(now) {
		due, failures = max(due, j.paused[1]), 0
	}
	metric(true, "missed_total", "", 0)
	metric(true, "running", "", one(s.running))
	metric(true, "ticks_total", `,result="ok"`, s.ok)
	metric(true, "ticks_total", `,result="error"`, s.failed)
	metric(true, "consecutive_failures", "", failures)
	metric(leads, "due_timestamp_seconds", "", due)
	metric(leads && s.began > 0, "pass_start_timestamp_seconds", "", s.began)
	metric(leads && j.timeout > 0, "timeout_seconds", "", j.timeout)
}

// exportVerdict exports the last reading, of which there is one each minute.
func (j job) exportVerdict(states []jobState, now int, export exportFunc) {
	const late, place = 15 * minute, `,target="main",datname="app",schemaname="public"`
	now -= now % minute
	s, verdict := states[now], "ok"
	lastTry := s.ended
	if s.began > 0 && s.ended == 0 {
		lastTry = s.began + hour*minute
	}
	if j.noAttempts {
		s, lastTry = jobState{due: s.due}, 0
	}
	switch {
	case j.paused.has(now):
		verdict = "paused"
	case s.running && s.failures == 0 && now-j.dueAfter(s.began) > late,
		!s.running && now-max(s.due, j.paused[1], lastTry) > late:
		verdict = "overdue"
	case s.failures > 0:
		verdict = "failing"
	case s.running:
		verdict = "running"
	}
	export("leader_jobs_attempts_readable", place, one(!j.noAttempts))
	if !j.unstored && (j.removed == 0 || now < j.removed) {
		export("leader_job_state", fmt.Sprintf(`%s,lock="background-leader",loop="invoices",verdict=%q`, place, verdict), 1)
	}
}

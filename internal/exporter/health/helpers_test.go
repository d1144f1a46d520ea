package health_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/health"
	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// What a server can show besides a holder. A holder is the name of a leader, or a name and a verdict: "api:silent".
const (
	free    = "(free)"
	down    = "(down)"
	standby = "(standby)"
)

// world is an exporter that polls each of its servers once in each simulated second.
type world struct {
	health.Exporter
	t       *testing.T
	store   *history.Store
	servers []*server
}

// server is a target with one lock in the database db.
type server struct {
	lockwatch.Server
	name     string
	datname  string
	timeline uint32
	ahead    time.Duration // its clock
	ownCode  bool          // its holders do not use the library
	shows    string

	target   *status.Target
	snapshot lockwatch.Snapshot
	state    lockwatch.LockState
	since    time.Time // when the term began, by the exporter's clock
}

// inWorld runs a story with one target for each name. All are primaries of one cluster, and of the deployment shop.
func inWorld(t *testing.T, names string, story func(w *world, s ...*server)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, store: history.Open(history.Config{})}
		defer w.store.Close()
		w.History = w.store
		w.Targets = make([]status.Target, len(strings.Fields(names)))

		for i, name := range strings.Fields(names) {
			s := &server{name: name, datname: "db", timeline: 1, target: &w.Targets[i]}
			s.Server = lockwatch.Server{SystemIdentifier: 7, Started: time.Unix(int64(1+i), 0)}
			*s.target = status.Target{
				Name: name, Labels: map[string]string{"deployment": "shop"},
				Locks:    []lockwatch.Lock{{Name: "background-leader", Key: lockkey.BackgroundLeader()}},
				Snapshot: func() lockwatch.Snapshot { return s.snapshot },
			}
			w.servers = append(w.servers, s)
		}

		w.restart()
		story(w, w.servers...)
	})
}

// restart forgets all but the history.
func (w *world) restart() {
	for _, s := range w.servers {
		s.snapshot = lockwatch.Snapshot{}
		s.state = lockwatch.LockState{}
		s.target.Primaries = new(status.Primaries)
	}
}

// run polls for so many seconds. Each server shows what stands in its place.
func (w *world) run(seconds int, shown ...string) {
	for range seconds {
		time.Sleep(time.Second)
		for i, s := range w.servers {
			s.poll(shown[i])
			w.store.Record(s.name, s.snapshot)
			s.target.Primaries.Note(s.snapshot)
		}
	}
}

func (s *server) poll(shown string) {
	s.snapshot = lockwatch.Snapshot{At: time.Now(), Interval: time.Second, Server: s.snapshot.Server}
	switch shown {
	case down:
		s.snapshot.Err = errors.New("refused")
		s.state.Known = false
	case standby:
		s.snapshot.Server, s.snapshot.InRecovery = s.Server, true
		s.state.Known = false
	default:
		s.snapshot.Server = s.Server
		s.observe(shown)
	}

	s.shows = shown
	if s.state.Lock != "" {
		s.state.Unknown += time.Second // only the sum of the three times matters
		s.snapshot.Locks = []lockwatch.LockState{s.state}
	}
}

func (s *server) observe(shown string) {
	now := time.Now().Add(s.ahead)
	state, lock := &s.state, s.target.Locks[0]
	name, verdict, _ := strings.Cut(shown+":leads", ":")
	verdict, _, _ = strings.Cut(verdict, ":")

	if term := state.Term; term != nil && term.Holder.ApplicationName != name {
		ended := *term
		ended.End = laterOf(now, term.LastSeen)
		s.snapshot.Changes = append(s.snapshot.Changes, ended)
		state.Term = nil
	}

	if shown == free {
		verdict, state.Holders = "free", 0
	} else {
		s.hold(name, now)
	}

	if shown != s.shows || !state.Known {
		state.Streak = lockwatch.Streak{After: state.Streak.End, Start: now}
	}
	if state.Verdict.Leads() || !state.Known {
		state.OpenGap.Start = time.Now()
	}

	state.Datname, state.Lock, state.Known, state.Verdict = s.datname, lock.Name, true, lockwatch.Verdict(verdict)
	state.Streak.End, state.SeenAt, state.MaxHandover = now, time.Now(), 5*time.Second
	state.Timeline = lockwatch.Timeline{ID: s.timeline, SystemIdentifier: s.SystemIdentifier}
	state.Activity = lockwatch.Activity{HasTerm: shown != free && !s.ownCode}
	if state.Verdict.Leads() {
		state.Led = time.Millisecond
	}
}

// hold begins or continues the term of a holder, whose PID follows from its name.
func (s *server) hold(name string, now time.Time) {
	term := lockwatch.Term{
		Datname: s.datname, Lock: s.target.Locks[0].Name, Key: s.target.Locks[0].Key, Server: s.Server,
		StartedAfter: s.state.Streak.End, Start: now, LastSeen: now,
		Holder: lockwatch.Holder{PID: uint32(name[len(name)-1]), ApplicationName: name, Usename: "app", Visible: true},
	}

	if s.state.Term == nil {
		s.since = time.Now()
		s.snapshot.Changes = append(s.snapshot.Changes, term)
	} else {
		term = *s.state.Term
		term.LastSeen = laterOf(now, term.LastSeen)
	}
	s.state.Term, s.state.Holders, s.state.TermAge = &term, 1, time.Since(s.since)
}

func laterOf(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

func (w *world) report() *health.Report {
	w.t.Helper()
	report, err := w.Judge(time.Now(), 24*time.Hour)
	if err != nil {
		w.t.Fatal(err)
	}
	return report
}

// card returns the one that shows the target.
func (w *world) card(target string) *health.Card {
	w.t.Helper()
	for _, c := range w.report().Cards {
		if c.Target == target {
			return c
		}
	}
	w.t.Fatalf("no card shows the target %s", target)
	return nil
}

// want checks the card's tone, and that its headline or advice has each text. It must lack those that begin with "!".
func (w *world) want(target string, tone health.Tone, texts ...string) {
	w.t.Helper()
	c := w.card(target)
	h, step := c.Headline, c.Advice
	all := strings.Join([]string{h.Who + h.When, "last: " + h.Last, h.Reason, step.Text, step.Command, step.Where}, "\n")

	if c.Tone() != tone || (tone < health.Good) != (step.Text != "") {
		w.t.Errorf("the tone is %d, want %d, and a step for a fault:\n%s", c.Tone(), tone, all)
	}
	if strings.Count(step.Text, ". ") > 2 {
		w.t.Errorf("the step has more than three sentences: %s", step.Text)
	}
	for _, text := range texts {
		if text, isUnwanted := strings.CutPrefix(text, "!"); strings.Contains(all, text) == isUnwanted {
			w.t.Errorf("want %q: %v, in\n%s", text, !isUnwanted, all)
		}
	}
}

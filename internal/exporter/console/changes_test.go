package console_test

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/console"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// printed returns a function that passes the locks of the target "one" to a ChangePrinter. It returns the output
// without the times.
func printed(t *testing.T) func(locks ...status.Lock) string {
	t.Helper()
	var lines strings.Builder
	changes := console.NewChangePrinter(&lines, "text")
	return func(locks ...status.Lock) string {
		t.Helper()
		lines.Reset()
		if err := changes.Print(time.Now(), "one", locks); err != nil {
			t.Fatal(err)
		}
		return regexp.MustCompile(`(?m)^\S+  `).ReplaceAllString(lines.String(), "")
	}
}

// After an outage, the output names the holder again, even if it is the same. A lock in a dropped database is unknown,
// not unheld.
func TestChangesRepeatTheHolderAfterAnOutage(t *testing.T) {
	target := status.Target{Name: "one", Locks: []lockwatch.Lock{
		{Name: "leader", Key: lockkey.BackgroundLeader(), Databases: []string{"a", "b"}},
	}}
	term := &lockwatch.Term{Holder: lockwatch.Holder{PID: 7, Visible: true}}
	held := lockwatch.LockState{
		Lock: "leader", Datname: "a", Known: true, Holders: 1, Term: term, Activity: lockwatch.Activity{HasTerm: true},
		Verdict: lockwatch.VerdictLeads,
	}
	free := lockwatch.LockState{Lock: "leader", Datname: "b", Known: true, Verdict: lockwatch.VerdictFree}
	dropped := lockwatch.LockState{Lock: "leader", Datname: "b"}
	refused := errors.New("refused")
	show := printed(t)
	for i, poll := range []struct {
		err   error
		locks []lockwatch.LockState
		want  string
	}{
		{nil, []lockwatch.LockState{held, free}, "one leader a: held by backend 7\none leader b: held by nobody\n"},
		{nil, []lockwatch.LockState{held, free}, ""},
		{refused, nil, "one leader: unknown: refused\n"},
		{refused, nil, ""},
		{nil, []lockwatch.LockState{held, free}, "one leader a: held by backend 7\none leader b: held by nobody\n"},
		{refused, nil, "one leader: unknown: refused\n"},
		{
			nil,
			[]lockwatch.LockState{held, dropped},
			"one leader a: held by backend 7\none leader b: unknown: database not found: b\n",
		},
	} {
		snapshot := lockwatch.Snapshot{Err: poll.err, At: time.Now(), Locks: poll.locks}
		if got := show(target.LockStates(snapshot)...); got != poll.want {
			t.Errorf("poll %d printed\n%s\nwant\n%s", i, got, poll.want)
		}
	}
}

func TestChangesSayWhileTheHolderIsUnverified(t *testing.T) {
	show := printed(t)
	lock := status.Lock{Target: "one", Lock: "leader", State: status.Held, Holder: &status.Holder{PID: 7, Visible: true}}
	unverified := lock
	unverified.Unverified = lockwatch.MissingTracking
	const want = "one leader: held by backend 7 (unverified without track_activities)\none leader: held by backend 7\n"
	if got := show(unverified) + show(lock); got != want {
		t.Errorf("printed\n%s\nwant\n%s", got, want)
	}
}

// A new holder or state is a change. A higher age is not.
func TestChangesIgnoreAges(t *testing.T) {
	age, older := 1.0, 2.0
	show := printed(t)
	for _, step := range []struct {
		name   string
		state  status.State
		holder *status.Holder
		lines  int
	}{
		{"the first time", status.Held, &status.Holder{PID: 7, HeartbeatAgeSeconds: &age}, 1},
		{"an older heartbeat", status.Held, &status.Holder{PID: 7, HeartbeatAgeSeconds: &older}, 0},
		{"another holder", status.Held, &status.Holder{PID: 8}, 1},
		{"no holder", status.Unheld, nil, 1},
	} {
		lock := status.Lock{Target: "one", Lock: "leader", Datname: "db", State: step.state, Holder: step.holder}
		if got := show(lock); strings.Count(got, "\n") != step.lines {
			t.Errorf("%s: printed %q, want %d lines", step.name, got, step.lines)
		}
	}
}

// While the target is down, its databases do not count as dropped.
func TestChangesReportRemovedDatabases(t *testing.T) {
	in := func(lock, datname string) status.Lock {
		return status.Lock{Target: "one", Lock: lock, Datname: datname}
	}
	ax, ay, bx := in("a", "x"), in("a", "y"), in("b", "x")
	unknown := func(lock string) status.Lock {
		return status.Lock{Target: "one", Lock: lock, State: status.Unknown, Error: "refused"}
	}
	show := printed(t)
	for _, step := range []struct {
		name  string
		locks []status.Lock
		want  string
	}{
		{"the first time", []status.Lock{ax, ay, bx}, "a x: held by nobody, a y: held by nobody, b x: held by nobody"},
		{"an outage", []status.Lock{unknown("a"), unknown("b")}, "a: unknown: refused, b: unknown: refused"},
		{"still an outage", []status.Lock{unknown("a"), unknown("b")}, ""},
		{"one gone", []status.Lock{ax, bx}, "a x: held by nobody, b x: held by nobody, a y: no longer watched"},
		{"all gone", nil, "a x: no longer watched, b x: no longer watched"},
		{"still gone", nil, ""},
	} {
		want := ""
		if step.want != "" {
			want = "one " + strings.ReplaceAll(step.want, ", ", "\none ") + "\n"
		}
		if got := show(step.locks...); got != want {
			t.Errorf("%s: printed\n%s\nwant\n%s", step.name, got, want)
		}
	}
}

// The JSON has the same fields as the API. Each target is compared with its own last state.
func TestChangesInJSON(t *testing.T) {
	var lines strings.Builder
	changes := console.NewChangePrinter(&lines, "json")
	at := time.Date(2026, 12, 2, 15, 4, 5, 0, time.UTC)
	lock := status.Lock{Target: "one", Datname: "b", Lock: "leader", Key: "-7", State: "held"}
	for _, poll := range []struct {
		target string
		locks  []status.Lock
	}{{"one", []status.Lock{lock}}, {"two", nil}, {"one", nil}} {
		if err := changes.Print(at, poll.target, poll.locks); err != nil {
			t.Fatal(err)
		}
		lines.WriteString("--\n")
	}
	const want = `{"target":"one","datname":"b","lock":"leader","key":"-7","verdict":"held","at":"2026-12-02T15:04:05Z"}
--
--
{"target":"one","datname":"b","lock":"leader","removed":true,"at":"2026-12-02T15:04:05Z"}
--
`
	if lines.String() != want {
		t.Errorf("printed\n%s\nwant\n%s", lines.String(), want)
	}
}

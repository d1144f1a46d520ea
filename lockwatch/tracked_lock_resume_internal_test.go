package lockwatch

import (
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/lockkey"
)

// The alerts expect a leader only in a database whose Led is above zero.
func TestLedRemembersTheLeaderOfAResumedTerm(t *testing.T) {
	named := func(pid uint32, name string) *Holder { return &Holder{PID: pid, ApplicationName: name} }
	replica, psql, prepared := named(1, "api"), named(2, "psql"), named(0, preparedTransaction("a"))
	foreign := &Holder{PID: 3, ApplicationName: "stranger", Foreign: true}
	const failed, oneSharer = "failed", 1

	for name, tc := range map[string]struct {
		last  *Holder
		polls []any
		want  bool
	}{
		"the lock is free":         {replica, []any{nil, nil}, true},
		"the first polls fail":     {replica, []any{failed, failed, nil}, true},
		"psql has taken the lock":  {replica, []any{psql, psql}, true},
		"a session shares it":      {replica, []any{oneSharer}, true},
		"the term continues":       {replica, []any{replica, failed, nil}, true},
		"the server has restarted": {replica, []any{Server{1, time.Unix(2, 0)}, nil}, true},

		"another cluster":        {replica, []any{Server{2, time.Unix(1, 0)}, nil}, false},
		"psql was the last":      {psql, []any{nil}, false},
		"psql keeps the lock":    {psql, []any{psql, psql}, false},
		"a foreign holder":       {foreign, []any{nil}, false},
		"a prepared transaction": {prepared, []any{nil}, false},
	} {
		open := *play(t, tc.last).Term
		if state, _ := playAfter(t, []Term{open}, tc.polls...); (state.Led > 0) != tc.want {
			t.Errorf("%s: Led is %v, want above zero: %v", name, state.Led, tc.want)
		}
	}
}

func TestOnePollThatSeesALeaderIsRemembered(t *testing.T) {
	if state := play(t, &Holder{PID: 1, ApplicationName: "api"}, "failed"); !state.HadLeader() {
		t.Errorf("Led is %v", state.Led)
	}
}

// A name decides only where it decides the verdict on a holder that the polls see.
func TestResumedHolderLeadsWhereItsNameDoesNotMatter(t *testing.T) {
	psql := Holder{PID: 1, ApplicationName: "psql"}
	for name, lock := range map[string]Lock{
		"a key of the user's": {Key: lockkey.Bigint(7)},
		"an expected name":    {Key: lockkey.BackgroundLeader(), ExpectedApplicationNames: []string{"psql"}},
	} {
		if !newTrackedLock("db", lock, time.Second).mayHaveLed(Term{Holder: psql}) {
			t.Errorf("%s: psql does not count as a leader", name)
		}
	}
}

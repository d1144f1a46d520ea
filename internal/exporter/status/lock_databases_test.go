package status_test

import (
	"io"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// With databases: ["*"], the exporter also sees databases that no replica uses. They must not look like an outage.
func TestDatabasesWithoutElectionAreOmitted(t *testing.T) {
	state := func(datname string, led time.Duration) lockwatch.LockState {
		return lockwatch.LockState{
			Datname: datname, Lock: "leader", Known: true, Verdict: lockwatch.VerdictFree,
			Led: led,
		}
	}
	shared := lockwatch.LockState{
		Datname: "shared", Lock: "leader", Known: true, Verdict: lockwatch.VerdictFree, Holders: 2,
	}
	unknown := lockwatch.LockState{Datname: "dropped", Lock: "leader", Led: 1}
	for name, tc := range map[string]struct {
		databases []string
		states    []lockwatch.LockState
		want      []string
	}{
		"never held": {
			[]string{"*"}, []lockwatch.LockState{state("app", 0), state("postgres", 0)}, []string{"app", "postgres"},
		},
		"led before": {
			[]string{"*"}, []lockwatch.LockState{state("app", 1), state("postgres", 0)}, []string{"app"},
		},
		"held by several": {
			[]string{"*"}, []lockwatch.LockState{state("postgres", 0), shared, unknown}, []string{"shared"},
		},
		"listed": {
			[]string{"*", "new"},
			[]lockwatch.LockState{state("app", 1), state("new", 0), state("postgres", 0)},
			[]string{"app", "new"},
		},
		"all listed": {
			[]string{"app", "new"}, []lockwatch.LockState{state("app", 1), state("new", 0)}, []string{"app", "new"},
		},
	} {
		target := status.Target{Locks: []lockwatch.Lock{
			{Name: "leader", Key: lockkey.BackgroundLeader(), Databases: tc.databases},
		}}
		var got []string
		for _, lock := range target.LockStates(lockwatch.Snapshot{Locks: tc.states}) {
			got = append(got, lock.Datname)
		}
		if diff := cmp.Diff(tc.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// A holder blocks the replicas, and can be all that is left of a leader.
func TestDatabaseIsShownWhileItsLockIsHeldOrOnceItHasHadALeader(t *testing.T) {
	held := func(verdict lockwatch.Verdict) lockwatch.LockState {
		return lockwatch.LockState{Known: true, Verdict: verdict, Terms: 1, Holders: 1}
	}
	left := lockwatch.LockState{Known: true, Verdict: lockwatch.VerdictFree, Terms: 1}

	for name, tc := range map[string]struct {
		state   lockwatch.LockState
		ledIn   int64 // the cluster in which the history has a leader
		isShown bool
	}{
		"silent":                       {held(lockwatch.VerdictSilent), 0, true},
		"psql":                         {held(lockwatch.VerdictNoReplica), 0, true},
		"between two slow readings":    {lockwatch.LockState{Expired: true, Term: &lockwatch.Term{}}, 0, true},
		"psql has left":                {left, 0, false},
		"a leader in this cluster":     {left, 7, true},
		"a leader only in another one": {left, 8, false},
	} {
		target := status.Target{
			Locks:     []lockwatch.Lock{{Name: "leader", Databases: []string{"*"}}},
			HadLeader: func(_, _ string, cluster int64) bool { return cluster == tc.ledIn },
		}
		tc.state.Datname, tc.state.Lock = "other", "leader"

		locks := target.LockStates(lockwatch.Snapshot{
			Server: lockwatch.Server{SystemIdentifier: 7},
			Locks: []lockwatch.LockState{
				{Datname: "app", Lock: "leader", Known: true, Led: 1}, tc.state,
			},
		})
		if isShown := len(locks) == 2; isShown != tc.isShown {
			t.Errorf("%s: %+v, want the other database: %v", name, locks, tc.isShown)
		}
	}
}

func TestTargetThatIsDownNamesItsLastDatabases(t *testing.T) {
	states := []lockwatch.LockState{
		{Datname: "app", Lock: "leader", Led: 1},
		{Datname: "postgres", Lock: "leader"},
		{Datname: "x", Lock: "other"},
	}
	for name, tc := range map[string]struct {
		databases []string
		states    []lockwatch.LockState
		want      []string
	}{
		"never polled":         {nil, nil, nil},
		"never polled, listed": {[]string{"new", "*", "app"}, nil, []string{"app", "new"}},
		"that of the DSN":      {nil, states[1:], []string{"postgres"}},
		"all":                  {[]string{"*"}, states, []string{"app"}},
		"listed":               {[]string{"app", "new"}, states[:1], []string{"app", "new"}},
	} {
		target := status.Target{Locks: []lockwatch.Lock{{Name: "leader", Databases: tc.databases}}}
		locks := target.LockStates(lockwatch.Snapshot{Err: io.EOF, Locks: tc.states})
		if len(locks) != 1 || locks[0].Datname != "" || !slices.Equal(locks[0].LastDatnames, tc.want) {
			t.Errorf("%s: %#v; want one lock with the last databases %q", name, locks, tc.want)
		}
	}
}

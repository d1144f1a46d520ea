package history_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// wantLeader records terms, and requires the same answer from the Store, from its file, and after a restart.
func wantLeader(t *testing.T, name string, want bool, record func(*history.Store)) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "history")
	s, _ := openStore(t, path)
	record(s)
	must(t, s.Close())

	restarted, _ := openStore(t, path)
	must(t, restarted.Close())
	file, err := history.ReadLedLocks(path)
	must(t, err)

	for source, hadLeader := range map[string]func(target, datname, lock string, cluster int64) bool{
		"store": s.HadLeader, "restarted store": restarted.HadLeader, "file": file.HadLeader,
	} {
		same(t, name+": "+source, hadLeader("eu", "plexsphere", "background-leader", 0), want)
		same(t, name+": any target of the "+source, hadLeader(history.AnyTarget, "plexsphere", "background-leader", 0), want)
		same(t, name+": another cluster of the "+source, hadLeader("eu", "plexsphere", "background-leader", 1), false)
		same(t, name+": another database of the "+source, hadLeader("eu", "other", "background-leader", 0), false)
	}
}

func TestOnlyATermThatLedMakesALeader(t *testing.T) {
	type streak struct {
		verdict  lockwatch.Verdict
		from, to int
	}
	var restarts []streak
	for n := 0; n < 3000; n += 100 {
		restarts = append(restarts, streak{"silent", n, n + n/100})
	}

	for name, tc := range map[string]struct {
		streaks []streak
		want    bool
	}{
		"a leader":                   {[]streak{{"leads", 0, 9}}, true},
		"a leader that one poll saw": {[]streak{{"leads", 0, 0}}, true},
		"the same, before a crash":   {[]streak{{"leads", 0, 0}, {"free", 100, 109}}, true},
		"an unexpected leader":       {[]streak{{"unexpected", 0, 9}}, true},
		"a leader that froze":        {[]streak{{"leads", 0, 9}, {"silent", 10, 19}}, true},
		"a leader that had to wait":  {[]streak{{"waiting", 0, 9}, {"leads", 10, 19}}, true},
		"a leader between two gaps":  {[]streak{{"silent", 0, 9}, {"leads", 10, 19}, {"silent", 20, 29}}, true},

		"an idle session":        {[]streak{{"silent", 0, 9}}, false},
		"the same, for one poll": {[]streak{{"silent", 0, 0}}, false},
		"after a restart":        {[]streak{{"silent", 0, 9}, {"silent", 100, 109}}, false},
		"after many restarts":    {restarts, false},
		"psql that has left":     {[]streak{{"no_replica", 0, 9}, {"free", 10, 19}}, false},
		"the same, unseen":       {[]streak{{"no_replica", 0, 9}, {"free", 100, 109}}, false},
		"a replica that waits":   {[]streak{{"waiting", 0, 9}}, false},
	} {
		wantLeader(t, name, tc.want, func(s *history.Store) {
			term := open(0, 1)
			for _, streak := range tc.streaks {
				if streak.verdict != lockwatch.VerdictFree {
					see(s, &term, streak.verdict, streak.from, streak.to)
					continue
				}

				term.End = second(streak.from)
				see(s, nil, streak.verdict, streak.from, streak.to, term)
			}
		})
	}
}

func TestLeaderCountsAfterAStrangerHasTakenItsLock(t *testing.T) {
	wantLeader(t, "two terms", true, func(s *history.Store) {
		see(s, new(open(0, 1)), "leads", 0, 9)
		see(s, new(open(10, 2)), "no_replica", 10, 19, ended(0, 10, 1))
	})
}

func TestLastLeadersHasTheNewestOneOfEachKey(t *testing.T) {
	withAnotherKey := ended(10, 20, 2)
	withAnotherKey.Key = lockkey.Bigint(7)
	stranger := ended(30, 40, 4)
	stranger.Holder.ApplicationName = "psql"

	s, _ := openStore(t, "")
	s.Record("eu", changed(ended(0, 10, 1), withAnotherKey, ended(20, 30, 3), stranger))

	var pids []uint32
	for _, term := range s.LastLeaders("eu") {
		pids = append(pids, term.Holder.PID)
	}
	slices.Sort(pids)
	same(t, "the process ids", pids, []uint32{2, 3})
}

func TestUnverifiedHolderCountsAsALeader(t *testing.T) {
	wantLeader(t, "unverified", true, func(s *history.Store) {
		s.Record("eu", lockwatch.Snapshot{Locks: []lockwatch.LockState{{
			Datname: "plexsphere", Lock: "background-leader", Known: true, Term: new(open(0, 1)),
			Verdict: lockwatch.VerdictLeads, Unverified: lockwatch.MissingRole,
			Streak: lockwatch.Streak{Start: second(0), End: second(9)},
		}}})
	})
}

func TestTermWithoutGapsIsJudgedByItsHolder(t *testing.T) {
	election := lockkey.BackgroundLeader()
	for name, tc := range map[string]struct {
		key    lockkey.Key
		holder lockwatch.Holder
		want   bool
	}{
		"a replica":              {election, lockwatch.Holder{PID: 1, ApplicationName: "api"}, true},
		"psql on a user's key":   {lockkey.Bigint(7), lockwatch.Holder{PID: 1, ApplicationName: "psql"}, true},
		"psql":                   {election, lockwatch.Holder{PID: 1, ApplicationName: "psql"}, false},
		"psql without a key":     {lockkey.Key{}, lockwatch.Holder{PID: 1, ApplicationName: "psql"}, false},
		"an unexpected name":     {election, lockwatch.Holder{PID: 1, Foreign: true}, false},
		"a prepared transaction": {election, lockwatch.Holder{}, false},
	} {
		term := ended(0, 10, 1)
		term.Key = tc.key
		term.Holder = tc.holder

		wantLeader(t, name, tc.want, func(s *history.Store) { s.Record("eu", changed(term)) })
		wantLeader(t, name+", with later gaps", tc.want, func(s *history.Store) {
			s.Record("eu", changed(term))
			see(s, nil, "free", 100, 109)
		})
	}
}

package lockwatch

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/lockkey"
)

func TestVerdictOfOnePoll(t *testing.T) {
	const s = time.Second
	other, expects := lockkey.Bigint(7), []string{"api"}
	for name, test := range map[string]struct {
		lock    Lock
		app     string
		hasTerm bool
		silence time.Duration
		want    Verdict
	}{
		"replica":                     {Lock{}, "api", true, s, VerdictLeads},
		"replica of unknown pace":     {Lock{}, "api", true, time.Minute, VerdictLeads},
		"replica, silent for long":    {Lock{}, "api", true, time.Hour, VerdictSilent},
		"replica of stated pace":      {Lock{CheckInterval: s}, "api", true, 3 * s, VerdictSilent},
		"replica of another service":  {Lock{ExpectedApplicationNames: expects}, "shop", true, s, VerdictUnexpected},
		"replica without a term":      {Lock{}, "", false, 10 * s, VerdictLeads},
		"silent session":              {Lock{}, "", false, 11 * s, VerdictSilent},
		"psql":                        {Lock{}, "psql", false, 0, VerdictNoReplica},
		"expected psql":               {Lock{ExpectedApplicationNames: []string{"psql"}}, "psql", false, 0, VerdictLeads},
		"unexpected session":          {Lock{ExpectedApplicationNames: expects}, "shop", false, 0, VerdictNoReplica},
		"other program":               {Lock{Key: other}, "mail", false, 25 * s, VerdictLeads},
		"other program, silent":       {Lock{Key: other}, "mail", false, 26 * s, VerdictSilent},
		"other program, slow":         {Lock{Key: other, CheckInterval: time.Hour}, "mail", false, time.Hour, VerdictLeads},
		"other program, no heartbeat": {Lock{Key: other, CheckInterval: NoHeartbeat}, "mail", false, 1e6 * s, VerdictLeads},
	} {
		test.lock.Key = cmp.Or(test.lock.Key, lockkey.BackgroundLeader())
		tracker, result := newLockTracker(Config{Locks: []Lock{test.lock}}.withDefaults()), of("db", playStart(), nil)
		result.databases["db"].locks[test.lock.Key] = observation{
			holder: &Holder{PID: 1, ApplicationName: test.app}, activity: Activity{&test.silence, test.hasTerm},
		}
		tracker.update(result, true, pollAt(playStart()))
		if got := tracker.states()[0].Verdict; got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

// measure plays one character per second, with a check interval of 5 seconds. H is a replica that has just sent a
// statement, and - the same one without a new statement. P is psql, and . a free lock. ! is a poll that fails, and a
// space a second without a poll.
func measure(seconds string, databases ...string) Leadership {
	lock := Lock{Key: lockkey.BackgroundLeader(), Databases: databases}
	tracker := newLockTracker(Config{Locks: []Lock{lock}}.withDefaults())
	var beat time.Time
	for i, what := range seconds {
		now, o := playStart().Add(time.Duration(i)*time.Second), observation{}
		switch what {
		case ' ':
			continue
		case 'P':
			o.holder = &Holder{PID: 2, ApplicationName: "psql"}
		case 'H':
			beat = now
			fallthrough
		case '-':
			o = observation{holder: &Holder{PID: 1}, term: 1, lastStatement: beat, activity: Activity{new(now.Sub(beat)), true}}
		}
		tracker.update(pollResult{serverNow: now, databases: map[string]databaseResult{
			"db": {"db", true, true, map[lockkey.Key]observation{lock.Key: o}},
		}}, what != '!', pollAt(now))
		tracker.expire(pollAt(now))
	}
	return tracker.states()[0].Leadership
}

func TestPollsMeasureGaps(t *testing.T) {
	n := strings.Repeat
	for name, test := range map[string]struct {
		seconds             string
		gaps                []int
		last                int
		leaderless, unknown int
		cause               Verdict
	}{
		"handover":               {"H......H", nil, 5, 6, 0, VerdictFree},
		"gap":                    {"H.......H", []int{6}, 6, 7, 0, VerdictFree},
		"gap that lasts":         {"H.........", nil, 0, 8, 0, ""},
		"psql":                   {"H..PPPP..H", []int{7}, 7, 8, 0, VerdictNoReplica},
		"partition":              {"H----H" + n("-", 20) + "..H", []int{12}, 12, 12, 0, VerdictSilent},
		"slow replica":           {n("H"+n("-", 29), 4) + "H", nil, 0, 0, 0, ""},
		"one short pause":        {n("H"+n("-", 29), 3) + "H---------H" + n("-", 29) + "H", nil, 0, 0, 0, ""},
		"failed polls":           {"H..!!!!!!!..H", nil, 1, 3, 8, VerdictFree},
		"no polls":               {"H..       ..H", nil, 1, 3, 8, VerdictFree},
		"gap in two parts":       {"H.........!........H", []int{8}, 8, 16, 2, VerdictFree},
		"shorter gap soon after": {"H.........H.......H", []int{8, 6}, 8, 16, 0, VerdictFree},
		"shorter gap later":      {"H........." + n("H", 30) + ".......H", []int{8, 6}, 6, 16, 0, VerdictFree},
		"handover later":         {"H........." + n("H", 200) + "...H", []int{8}, 8, 12, 0, VerdictFree},
	} {
		got := measure(test.seconds)
		var gaps []int
		for _, gap := range got.RecentGaps {
			gaps = append(gaps, int(gap.Length.Seconds()))
		}
		seconds := func(n int) time.Duration { return time.Duration(n) * time.Second }
		if !slices.Equal(gaps, test.gaps) || int(got.Gaps) != len(gaps) || got.LastGap.Length != seconds(test.last) ||
			got.Leaderless != seconds(test.leaderless) || got.Unknown != seconds(test.unknown) ||
			got.LastGap.Cause != test.cause || got.Led+got.Leaderless+got.Unknown != seconds(len(test.seconds)-1) {
			t.Errorf("%s: %+v, want %+v", name, got, test)
		}
	}
}

// watchOutage polls replicas of a check interval that the tracker is not told. After ten minutes, nobody leads for the
// length of the outage.
func watchOutage(check, poll, outage time.Duration) Leadership {
	const ends = 10*time.Minute - time.Second
	key := lockkey.BackgroundLeader()
	tracker := newLockTracker(Config{Locks: []Lock{{Key: key}}}.withDefaults())

	for elapsed := time.Duration(0); elapsed < 2*ends; elapsed += poll {
		now := playStart().Add(elapsed)
		leader := func(term uint32, leadsFor time.Duration) observation {
			silence := leadsFor % check
			return observation{
				holder: &Holder{PID: 1}, term: term, lastStatement: now.Add(-silence), activity: Activity{&silence, true},
			}
		}

		result := of("db", now, nil)
		if elapsed < ends {
			result.databases["db"].locks[key] = leader(1, elapsed)
		} else if elapsed >= ends+outage {
			result.databases["db"].locks[key] = leader(2, elapsed-ends-outage)
		}

		timing := pollTiming{now, now, staleAfter * poll}
		tracker.update(result, true, timing)
		tracker.expire(timing)
	}

	return tracker.states()[0].Leadership
}

func TestSlowPollsAreNotMistakenForSlowChecks(t *testing.T) {
	const s = time.Second
	for name, test := range map[string]struct {
		check, poll, outage time.Duration
		gaps                uint64
		maxHandover         time.Duration
	}{
		"outage, slow polls":           {5 * s, 15 * s, 30 * s, 1, 5500 * time.Millisecond},
		"outage, polls miss a few":     {5 * s, 7 * s, 16 * s, 1, 5500 * time.Millisecond},
		"takeover, slow polls":         {5 * s, 15 * s, 5 * s, 0, 5500 * time.Millisecond},
		"slow takeover":                {20 * s, s, 20 * s, 0, 22 * s},
		"slow takeover and slow polls": {20 * s, 15 * s, 20 * s, 0, 22 * s},
		"outage of slow replicas":      {20 * s, 15 * s, 60 * s, 1, 22 * s},
	} {
		got := watchOutage(test.check, test.poll, test.outage)
		if got.Gaps != test.gaps || got.MaxHandover != test.maxHandover {
			t.Errorf("%s: %d gaps of over %v, want %d of over %v", name, got.Gaps, got.MaxHandover, test.gaps,
				test.maxHandover)
		}
	}
}

func TestOnlyTheLastGapsAreKept(t *testing.T) {
	if got := measure(strings.Repeat(".......H", 150)); got.Gaps != 150 || len(got.RecentGaps) != 100 ||
		got.RecentGaps[99] != got.LastGap {
		t.Errorf("%d gaps, %d of them kept", got.Gaps, len(got.RecentGaps))
	}
}

func TestUnusedDatabaseHasNoGap(t *testing.T) {
	if got := measure("..........!H.......H", AllDatabases); got.Gaps != 1 || got.Leaderless != 7*time.Second ||
		got.Unknown != 0 {
		t.Errorf("%+v, want only the gap after the first leader", got)
	}
}

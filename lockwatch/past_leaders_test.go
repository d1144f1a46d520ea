package lockwatch_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// lostLeader returns a term in the database that has ended so long ago.
func lostLeader(t *testing.T, db *pgtest.DB, ago time.Duration) lockwatch.Term {
	t.Helper()
	s := pollResuming(t, db.DSN, nil)
	end := s.Locks[0].Streak.End.Add(-ago)

	return lockwatch.Term{
		Datname: db.Name, Lock: s.Locks[0].Lock, Key: lockkey.BackgroundLeader(), Server: s.Server,
		Start: end.Add(-time.Hour), LastSeen: end, End: end,
	}
}

// isMissed polls, and reports whether the lock counts as having had a leader in the database.
func isMissed(t *testing.T, w *lockwatch.Watcher, datname string) bool {
	t.Helper()
	s, err := w.Poll(t.Context())
	for _, state := range s.Locks {
		if state.Datname == datname && err == nil {
			return state.HadLeader()
		}
	}

	t.Fatalf("no state for %s: %v", datname, err)
	return false
}

func TestPastLeaderCountsOnlyForItsKeyAndCluster(t *testing.T) {
	db := pgtest.Database(t)
	for name, tc := range map[string]struct {
		ago    time.Duration
		change func(*lockwatch.Term)
		want   bool
	}{
		"five hours ago":  {5 * time.Hour, func(*lockwatch.Term) {}, true},
		"seven hours ago": {7 * time.Hour, func(*lockwatch.Term) {}, false},
		"on a primary that died": {5*time.Hour + 30*time.Minute, func(t *lockwatch.Term) { // It began over six hours ago.
			t.End, t.Server.Started = time.Time{}, t.Start
		}, true},
		"another key":      {0, func(t *lockwatch.Term) { t.Key = lockkey.Bigint(7) }, false},
		"another cluster":  {0, func(t *lockwatch.Term) { t.Server.SystemIdentifier++ }, false},
		"another lock":     {0, func(t *lockwatch.Term) { t.Lock = "another" }, false},
		"another database": {0, func(t *lockwatch.Term) { t.Datname = "another" }, false},
	} {
		cfg := leaderLock(db.DSN)
		cfg.PastLeaders = []lockwatch.Term{lostLeader(t, db, tc.ago), lostLeader(t, db, 8*time.Hour)}
		tc.change(&cfg.PastLeaders[0])

		if got := isMissed(t, newWatcher(t, cfg), db.Name); got != tc.want {
			t.Errorf("%s: had a leader: %v", name, got)
		}
	}
}

// The server is real. The simulated time stands still while the watcher waits for it.
func TestPastLeaderIsForgottenAfterSixHours(t *testing.T) {
	db := pgtest.Database(t)
	for ago, left := range map[time.Duration]time.Duration{time.Hour: 5 * time.Hour, -time.Hour: 6 * time.Hour} {
		cfg := leaderLock(db.DSN)
		cfg.PastLeaders = []lockwatch.Term{lostLeader(t, db, ago)}

		synctest.Test(t, func(t *testing.T) {
			w := newWatcher(t, cfg)
			for _, step := range []struct {
				wait time.Duration
				want bool
			}{{0, true}, {left - 10*time.Minute, true}, {11 * time.Minute, false}} {
				time.Sleep(step.wait)
				if got := isMissed(t, w, db.Name); got != step.want {
					t.Errorf("a leader from %v ago, after %v more: had a leader: %v", ago, step.wait, got)
				}
			}
		})
	}
}

func TestPastLeaderDoesNotCountInADatabaseThatIsCreatedLater(t *testing.T) {
	db := pgtest.Database(t)
	term := lostLeader(t, db, 0)
	term.Datname = db.Name + "_later"

	cfg := leaderLock(db.DSN)
	cfg.Locks[0].Databases = []string{db.Name, term.Datname}
	cfg.PastLeaders = []lockwatch.Term{term}
	w := newWatcher(t, cfg)
	isMissed(t, w, db.Name)

	exec(t, db.Connect(t), "CREATE DATABASE "+term.Datname)
	if isMissed(t, w, term.Datname) {
		t.Error("the new database has had a leader")
	}
}

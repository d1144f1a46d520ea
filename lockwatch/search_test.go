package lockwatch_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// These tests run real servers in simulated time, which stands still while the watcher waits for a server.

const checkInterval = 5 * time.Second // the default

// story is a watcher with the default intervals, and a session that can take its lock.
type story struct {
	*lockwatch.Watcher
	t       *testing.T
	key     lockkey.Key
	address address
	holder  *pgx.Conn
	begin   time.Time
	hangs   atomic.Bool // new connections get no answer

	mu     sync.Mutex
	logins []int // seconds since begin; guarded by mu
}

// newStory starts the watcher. From then on, the test acts half a second after a poll.
func newStory(t *testing.T, server *pgserver.Server, name string, key lockkey.Key) *story {
	t.Helper()
	s := &story{t: t, key: key, holder: connectAs(t, server.DSN("postgres"), ""), begin: time.Now()}
	s.address.move(server)
	cfg := s.address.config()
	cfg.PollInterval, cfg.Locks = 0, []lockwatch.Lock{{Name: name, Key: key, CheckInterval: lockwatch.NoHeartbeat}}
	connConfig := cfg.ConnConfig
	cfg.ConnConfig = func() (*pgx.ConnConfig, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.logins = append(s.logins, int(time.Since(s.begin).Seconds()))
		config, err := connConfig()
		if err == nil && s.hangs.Load() {
			config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
				<-ctx.Done()
				return nil, ctx.Err()
			}
		}
		return config, err
	}
	s.Watcher, _ = run(t, cfg)
	t.Cleanup(func() { s.free(0) })
	time.Sleep(time.Second / 2)
	return s
}

func (s *story) hold(d time.Duration) {
	s.t.Helper()
	if s.key.IsElection() {
		exec(s.t, s.holder, takeLock+fmt.Sprintf(", pg_advisory_lock(%v)", s.key.Term(7)))
	} else {
		exec(s.t, s.holder, fmt.Sprintf("SELECT pg_advisory_lock(%v)", s.key))
	}
	time.Sleep(d)
}

func (s *story) free(d time.Duration) {
	s.t.Helper()
	if _, err := s.holder.Exec(context.Background(), "SELECT pg_advisory_unlock_all()"); err != nil {
		s.t.Fatal(err)
	}
	time.Sleep(d)
}

// wantLogins compares the seconds at which the watcher has logged in.
func (s *story) wantLogins(want ...[]int) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if want := slices.Concat(want...); !slices.Equal(s.logins, want) {
		s.t.Errorf("logins at\n%v, want\n%v", s.logins, want)
	}
}

// every returns the seconds from first to last.
func every(step, first, last int) (seconds []int) {
	for second := first; second <= last; second += step {
		seconds = append(seconds, second)
	}
	return seconds
}

// The old primary keeps its sessions. Its leader steps down, and another one leads on the new primary. The address
// moves at once, or just after the watcher has looked in vain.
func TestWatcherShowsTheLeaderOfANewPrimaryWithinThreeCheckIntervals(t *testing.T) {
	old := pgtest.Cluster(t, pgserver.Options{})
	promoted := pgtest.Standby(t, old, pgserver.Options{})
	if err := promoted.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	next := connectAs(t, promoted.DSN("postgres"), "&application_name=next")
	exec(t, next, takeLock+", pg_advisory_lock(42)")
	for _, key := range []lockkey.Key{lockkey.BackgroundLeader(), lockkey.Bigint(42)} {
		for delay, logins := range map[time.Duration][]int{0: {0, 10, 10, 10}, 8 * time.Second: {0, 10, 15, 15, 15}} {
			synctest.Test(t, func(t *testing.T) {
				s := newStory(t, old, "background-leader", key)
				s.hold(2 * time.Second)
				s.free(delay)
				s.address.move(promoted)
				time.Sleep(3*checkInterval - delay)
				if lock := s.Snapshot().Locks[0]; !lock.Verdict.Leads() || lock.Holder().ApplicationName != "next" {
					t.Errorf("key %v, address moved after %v: %+v, want the new leader", key, delay, lock)
				}
				time.Sleep(3 * checkInterval)
				s.wantLogins(logins)
			})
		}
	}
}

// A replica takes the lock on the old primary, notices the failover, and releases the lock.
func TestBriefHolderDoesNotDelayTheSearch(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	synctest.Test(t, func(t *testing.T) {
		s := newStory(t, server, "leader", lockkey.BackgroundLeader())
		s.hold(2 * time.Second)
		for range 4 {
			s.free(4 * time.Second)
			s.hold(time.Second)
		}
		s.wantLogins([]int{0}, every(5, 10, 20))
	})
}

func TestSearchLastsAMinuteAndRepeatsAfterTenAtTheEarliest(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	synctest.Test(t, func(t *testing.T) {
		s := newStory(t, server, "background-leader/billing", lockkey.Bigint(42))
		s.hold(2 * time.Second)
		s.free(100 * time.Second)
		s.hold(480 * time.Second)
		s.free(40 * time.Second) // this gap begins too early for a search, but lasts until the ten minutes are over
		s.hold(20 * time.Second)
		s.wantLogins([]int{0}, every(5, 10, 65), every(29, 94, 609), every(5, 610, 620))
	})
}

func TestWatcherLogsInOnlyEvery29Seconds(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	for name, test := range map[string]struct {
		lock       string
		key        lockkey.Key
		held, free time.Duration
	}{
		"healthy handovers":  {"background-leader", lockkey.BackgroundLeader(), 3 * time.Second, checkInterval},
		"taken for each run": {"import", lockkey.Bigint(42), 2 * time.Second, 28 * time.Second},
		"never held":         {"background-leader", lockkey.BackgroundLeader(), 0, time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newStory(t, server, test.lock, test.key)
				for time.Since(s.begin) < time.Minute {
					s.hold(test.held)
					s.free(test.free)
				}
				s.wantLogins(every(29, 0, 58))
			})
		})
	}
}

func TestAbandonedLockCausesOneSearch(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	synctest.Test(t, func(t *testing.T) {
		s := newStory(t, server, "leader", lockkey.BackgroundLeader())
		s.hold(2 * time.Second)
		s.free(11 * time.Minute)
		s.wantLogins([]int{0}, every(5, 10, 65), every(29, 94, 662))
	})
}

// During a failover, the address can lead to a server that does not answer.
func TestLoginsThatHangDoNotSplitAGap(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	synctest.Test(t, func(t *testing.T) {
		s := newStory(t, server, "leader", lockkey.BackgroundLeader())
		s.hold(2 * time.Second)
		s.hangs.Store(true)
		s.free(40 * time.Second)
		if lock := s.Snapshot().Locks[0]; lock.OpenGap.Length < 35*time.Second || lock.Unknown != 0 {
			t.Errorf("%+v, want one gap and no unknown time", lock.Leadership)
		}
	})
}

// The poll fails, but its connection stays open.
func TestWatcherLeavesAServerThatLacksTheDatabase(t *testing.T) {
	wrong, db := pgtest.Cluster(t, pgserver.Options{}), pgtest.Database(t)
	synctest.Test(t, func(t *testing.T) {
		address := &address{}
		address.move(wrong)
		cfg := address.config()
		cfg.PollInterval, cfg.Locks[0].Databases = 0, []string{db.Name}
		w, _ := run(t, cfg)
		time.Sleep(time.Second)
		if !isDown(w.Snapshot()) {
			t.Fatal("the first server has the database")
		}
		address.move(db.Server)
		if time.Sleep(30 * time.Second); !isUnheld(w.Snapshot()) {
			t.Errorf("%+v, want the lock of the second server", w.Snapshot())
		}
	})
}

package lockwatch_test

import (
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/syncbuf"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// watchLocks runs a watcher of these locks until the test ends. It connects to the database postgres. share is its
// MaxDutyCycle.
func watchLocks(t *testing.T, server *pgserver.Server, every time.Duration, share float64,
	locks ...lockwatch.Lock,
) (*lockwatch.Watcher, *syncbuf.Buffer) {
	t.Helper()
	return run(t, lockwatch.Config{
		ConnConfig:   func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(server.DSN("postgres")) },
		Locks:        locks,
		PollInterval: every,
		MaxDutyCycle: share,
	})
}

// state returns the state of the lock in that database.
func state(s lockwatch.Snapshot, lock, datname string) (lockwatch.LockState, bool) {
	for _, l := range s.Locks {
		if l.Lock == lock && l.Datname == datname {
			return l, true
		}
	}
	return lockwatch.LockState{}, false
}

func exclusive(s lockwatch.Snapshot, lock, datname string) bool {
	l, _ := state(s, lock, datname)
	return l.Holder() != nil
}

func TestLocksOfBothKeySpacesAreWatchedInTheirDatabases(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	admin := connectAs(t, server.DSN("postgres"), "")
	for _, name := range []string{"a", "b"} {
		exec(t, admin, "CREATE DATABASE "+name)
	}
	w, _ := watchLocks(t, server, pollInterval, 1,
		lockwatch.Lock{Name: "leader", Key: lockkey.BackgroundLeader(), Databases: []string{"a", "b"}},
		lockwatch.Lock{Name: "mail", Key: lockkey.Bigint(1886156915<<32 | 1), Databases: []string{"a"}},
		lockwatch.Lock{Name: "own", Key: lockkey.Bigint(-7)},
	)
	s := await(t, w, "up", func(s lockwatch.Snapshot) bool { return s.Err == nil })
	var got []string
	for _, l := range s.Locks {
		got = append(got, l.Lock+" in "+l.Datname)
	}
	if want := "leader in a, leader in b, mail in a, own in postgres"; strings.Join(got, ", ") != want {
		t.Errorf("states %q, want %s", got, want)
	}
	for _, held := range []struct{ database, take, lock string }{
		{"b", takeLock, "leader"},
		{"a", "SELECT pg_advisory_lock((1886156915::bigint << 32) | 1)", "mail"},
		{"postgres", "SELECT pg_advisory_lock(-7)", "own"},
	} {
		exec(t, connectAs(t, server.DSN(held.database), ""), held.take)
		s = await(t, w, held.lock+" is held", func(s lockwatch.Snapshot) bool {
			return exclusive(s, held.lock,
				held.database)
		})
	}
	if exclusive(s, "leader", "a") {
		t.Error("the lock in database a is reported as held")
	}
}

// If one of two databases is missing, only its locks are unknown. If all are missing, the target is down.
func TestMissingDatabaseIsUnknown(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	admin := connectAs(t, server.DSN("postgres"), "")
	exec(t, admin, "CREATE DATABASE plexsphere")
	exec(t, admin, "CREATE DATABASE other")
	both, bothLog := watchLocks(t, server, pollInterval, 1,
		lockwatch.Lock{Name: "leader", Key: lockkey.BackgroundLeader(), Databases: []string{"plexsphere", "other"}})
	one, oneLog := watchLocks(t, server, pollInterval, 1,
		lockwatch.Lock{Name: "leader", Key: lockkey.BackgroundLeader(), Databases: []string{"plexsphere"}})
	holder := connectAs(t, server.DSN("plexsphere"), "")
	exec(t, holder, takeLock)
	for _, w := range []*lockwatch.Watcher{both, one} {
		await(t, w, "held", func(s lockwatch.Snapshot) bool { return exclusive(s, "leader", "plexsphere") })
	}
	if err := holder.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	exec(t, admin, "DROP DATABASE plexsphere") // this works because the watchers are connected to another database

	s := await(t, both, "the dropped database is unknown", func(s lockwatch.Snapshot) bool {
		l, there := state(s, "leader", "plexsphere")
		return s.Err == nil && there && !l.Known
	})
	if l, _ := state(s, "leader", "plexsphere"); l.Terms != 1 || l.Holder() != nil || s.Err != nil {
		t.Errorf("%+v, up %v", l, s.Err == nil)
	}
	if l, _ := state(s, "leader", "other"); !l.Known {
		t.Error("the other database is unknown too")
	}
	s = await(t, one, "down", isDown)
	if s.Failures["connect"] == 0 {
		t.Errorf("failures %v", s.Failures)
	}
	pgtest.Eventually(t, patience, "the logs name the database", func() (bool, string) {
		return strings.Contains(bothLog.String(), "databases=[plexsphere]") &&
			strings.Contains(oneLog.String(), `error="database not found: plexsphere"`), bothLog.String() + oneLog.String()
	})
	exec(t, admin, "CREATE DATABASE plexsphere")
	await(t, one, "up again, with the same counters", func(s lockwatch.Snapshot) bool {
		l, _ := state(s, "leader", "plexsphere")
		return s.Err == nil && l.Known && l.Terms == 1
	})
}

func TestHolderIsForeignIfNoPatternMatches(t *testing.T) {
	db := pgtest.Database(t)
	w, _ := watchLocks(t, db.Server, pollInterval, 1, lockwatch.Lock{
		Name: "leader", Key: lockkey.BackgroundLeader(), Databases: []string{db.Name},
		ExpectedApplicationNames: []string{"plexsphere", "api*"},
	})
	for name, foreign := range map[string]bool{
		"plexsphere/pod-1": false, "api": false, "psql": true, "": true,
		"plexsphere-12": true,
	} {
		conn := connectAs(t, db.DSN, "&application_name="+name)
		exec(t, conn, takeLock)
		s := await(t, w, "held by "+name, func(s lockwatch.Snapshot) bool {
			l, _ := state(s, "leader", db.Name)
			return l.Holder() != nil && l.Holder().PID == conn.PgConn().PID()
		})
		if l, _ := state(s, "leader", db.Name); !l.HasExpectedNames || l.Holder().Foreign != foreign {
			t.Errorf("application_name %q: foreign %v, want %v", name, l.Holder().Foreign, foreign)
		}
		if err := conn.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestLocksWithOneKeyJudgeTheirHolderSeparately(t *testing.T) {
	db := pgtest.Database(t)
	exec(t, connectAs(t, db.DSN, "&application_name=api"), takeLock)
	expecting := func(name string, patterns ...string) lockwatch.Lock {
		return lockwatch.Lock{
			Name: name, Key: lockkey.BackgroundLeader(), Databases: []string{db.Name}, ExpectedApplicationNames: patterns,
		}
	}

	w, _ := watchLocks(t, db.Server, pollInterval, 1,
		expecting("matches", "api"), expecting("differs", "shop"), expecting("takes-any"))
	s := await(t, w, "held", func(s lockwatch.Snapshot) bool { return exclusive(s, "matches", db.Name) })

	for name, foreign := range map[string]bool{"matches": false, "differs": true, "takes-any": false} {
		if l, _ := state(s, name, db.Name); l.Holder().Foreign != foreign {
			t.Errorf("%s: foreign %v, want %v", name, l.Holder().Foreign, foreign)
		}
	}
}

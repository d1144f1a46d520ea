package lockwatch_test

import (
	"slices"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// A watcher of the wrong database says where the lock is held.
func TestFreeLockIsHeldInAnotherDatabase(t *testing.T) {
	server := pgtest.Cluster(t, pgserver.Options{})
	admin := connectAs(t, server.DSN("postgres"), "")
	for _, name := range []string{"db4", "db5", "shared", "watched"} {
		exec(t, admin, "CREATE DATABASE "+name)
	}
	exec(t, connectAs(t, server.DSN("db5"), ""), takeLock)
	exec(t, connectAs(t, server.DSN("watched"), ""), takeLock)
	exec(t, connectAs(t, server.DSN("db4"), ""), "SELECT pg_advisory_lock(1886156915, 2)") // another key
	exec(t, connectAs(t, server.DSN("shared"), ""), "SELECT pg_advisory_lock_shared(1886156915, 1)")
	w, _ := watchLocks(t, server, pollInterval, 1,
		lockwatch.Lock{Name: "leader", Key: lockkey.BackgroundLeader()},
		lockwatch.Lock{Name: "another", Key: lockkey.BackgroundLeader(), Databases: []string{"watched"}})
	s := await(t, w, "up", func(s lockwatch.Snapshot) bool { return s.Err == nil })
	if l, _ := state(s, "leader", "postgres"); !slices.Equal(l.HeldElsewhere, []string{"db5"}) || l.Holders != 0 {
		t.Errorf("%+v, want it to be held in db5 only", l)
	}
	if l, _ := state(s, "another", "watched"); l.HeldElsewhere != nil {
		t.Errorf("held here, and in %q", l.HeldElsewhere)
	}
	exec(t, admin, takeLock)
	await(t, w, "held here", func(s lockwatch.Snapshot) bool {
		l, _ := state(s, "leader", "postgres")
		return l.Holder() != nil && l.HeldElsewhere == nil
	})
}

// A watcher of a pair says that the bigint with its numbers is held, as long as that is so and the pair is free.
func TestFreeLockIsHeldAsTheOtherKindOfKey(t *testing.T) {
	db := pgtest.Database(t)
	holder, bigint := db.Connect(t), lockkey.Bigint(1886156915<<32|1)
	for _, step := range []struct {
		sql  string
		want lockkey.Key
	}{
		{"SELECT pg_advisory_lock_shared(" + bigint.String() + ")", lockkey.Key{}},
		{"SELECT pg_advisory_lock(" + bigint.String() + ")", bigint},
		{takeLock, lockkey.Key{}},
	} {
		exec(t, holder, step.sql)
		if got := pollResuming(t, db.DSN, nil).Locks[0].HeldAs; got != step.want {
			t.Errorf("after %s: HeldAs is %q, want %q", step.sql, got, step.want)
		}
	}
}

// Only a session that package leader uses has the lock of a term. Any role can see that.
func TestHolderHasTheLockOfATerm(t *testing.T) {
	db := pgtest.Database(t)
	holder := db.Connect(t)
	for _, step := range []struct {
		sql     string
		hasTerm bool
	}{
		{takeLock, false},
		{"SELECT pg_advisory_lock(" + lockkey.BackgroundLeader().Barrier().String() + ")", false},
		{"SELECT pg_advisory_lock_shared(" + lockkey.BackgroundLeader().Term(7).String() + ")", false},
		{"SELECT pg_advisory_lock(" + lockkey.BackgroundLeader().Term(9).String() + ")", true},
	} {
		exec(t, holder, step.sql)
		if s := pollResuming(t, db.DSN, nil); s.Locks[0].Holder() == nil || s.Locks[0].Activity.HasTerm != step.hasTerm {
			t.Errorf("after %s: %+v, want HasTerm %v", step.sql, s.Locks[0], step.hasTerm)
		}
	}
	exec(t, db.Connect(t), "SELECT pg_advisory_lock("+lockkey.BackgroundLeader().Term(11).String()+")")
	exec(t, holder, "SELECT pg_advisory_unlock("+lockkey.BackgroundLeader().Term(9).String()+")")
	if s := pollResuming(t, db.DSN, nil); s.Locks[0].Activity.HasTerm {
		t.Error("another session has the lock of a term, and the holder seems to have it")
	}
}

package lockwatch_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

func TestDeprecatedFieldsFollowThePolls(t *testing.T) {
	db := pgtest.Database(t)
	cfg := leaderLock(db.DSN)
	cfg.Locks[0].ExpectedApplicationNames = []string{"api"}
	w, _ := run(t, cfg)
	await(t, w, "the lock is free", isUnheld)
	exec(t, db.Connect(t), "SELECT pg_advisory_lock(1886156915, 1)")
	first := await(t, w, "the lock is held", isHeld)
	s := await(t, w, "the server's time and the heartbeat's age grow", func(s lockwatch.Snapshot) bool {
		return isHeld(s) && s.ServerTime.After(first.ServerTime) &&
			s.Locks[0].Term.Holder.HeartbeatAge > first.Locks[0].Term.Holder.HeartbeatAge
	})
	if *holderOf(s) != *holderOf(first) {
		t.Errorf("the holder changed from %+v to %+v", holderOf(first), holderOf(s))
	}
	if !s.Up || s.Took <= 0 || !s.Locks[0].Expected || !s.Fresh(s.At) || s.Fresh(s.At.Add(time.Hour)) {
		t.Errorf("snapshot %+v", s)
	}
	if reasons := slices.Values(lockwatch.Reasons()); !slices.Equal(slices.Sorted(reasons),
		slices.Sorted(maps.Keys(s.Failures))) {
		t.Errorf("reasons %q, failures %v", lockwatch.Reasons(), s.Failures)
	}

	term := *s.Locks[0].Term
	stored := term
	stored.Start, stored.StartedAfter = time.Time{}, time.Time{}
	resumed := pollResuming(t, db.DSN, []lockwatch.Term{stored}).Locks[0].Term
	if resumed.ID() != term.ID() || !resumed.StartedAfter.Equal(term.StartedAfter) {
		t.Errorf("resumed from the deprecated fields: %+v, want %+v", resumed, term)
	}
}

//go:build long

package main

import (
	"errors"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// With the guard, no transaction of an earlier term commits after the first one of a later term. Without it,
// some do, so this test can see them.
func TestLongGuardLetsNoLateTransactionCommit(t *testing.T) {
	p := plan{transactions: 10_000, handovers: 50, interval: 250 * time.Millisecond}
	if testing.Short() {
		p.transactions, p.handovers = 2000, 10
	}
	electors := ways()[2:] // with and without the guard
	results, err := compare(t.Context(), pgtest.Database(t).DSN, electors, p, t.Output())
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("\n%s", table(results))
	if err := verdict(results); err != nil {
		t.Error(err)
	}
}

// HEAD stands for the release, because a shallow clone has no other commit. A handover ends only when the other replica
// has committed.
func TestLongReplicaOfAReleaseLeadsInTurns(t *testing.T) {
	mixed, err := buildRelease(t.Context(), "HEAD", t.TempDir())
	if errors.Is(err, errNoCommit) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	p := plan{transactions: 200, handovers: 3, interval: 250 * time.Millisecond}
	r, err := try(t.Context(), pgtest.Database(t).DSN, mixed, p, t.Output())
	if err != nil || r.late > 0 || r.term <= p.handovers {
		t.Errorf("%+v after %d handovers: %v", r.tally, p.handovers, err)
	}
}

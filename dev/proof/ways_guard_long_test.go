//go:build long

package main

import (
	"errors"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/testing/build"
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

// The guard also holds between a replica of this checkout and one of the baseline. A handover ends only when the other
// replica has committed, so each one takes over from the other at least twice. A shallow clone lacks the baseline.
func TestLongGuardHoldsInTurnsWithTheBaseline(t *testing.T) {
	mixed, err := buildBaseline(t.Context(), t.TempDir())
	if errors.Is(err, build.ErrNoCommit) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	p := plan{transactions: 200, handovers: 4, interval: 250 * time.Millisecond}
	r, err := try(t.Context(), pgtest.Database(t).DSN, mixed, p, t.Output())
	if err != nil || r.late > 0 || r.term <= p.handovers {
		t.Errorf("%+v after %d handovers: %v", r.tally, p.handovers, err)
	}
}

package leader_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/leader"
)

// R17: PostgreSQL does not replicate advisory locks, so a streaming standby server would grant them too. No replica
// leads there before a failover. Afterwards, one does.
func TestPostgresReplicaLeadsOnStreamingStandbyAfterFailover(t *testing.T) {
	t.Parallel()
	primary := pgtest.Cluster(t, pgserver.Options{})
	standby := pgtest.Standby(t, primary, pgserver.Options{})
	onPrimary := newReplica(t, (&pgtest.DB{DSN: primary.DSN("postgres")}).Pool(t), shortInterval).run(t)
	onStandby := newReplica(t, (&pgtest.DB{DSN: standby.DSN("postgres")}).Pool(t), shortInterval).run(t)
	awaitLeader(t, onPrimary)
	awaitRefusals(t, onStandby, 3)
	onPrimary.requireLeader(t)

	term, cancel, _ := onPrimary.Term(context.Background())
	defer cancel()
	if err := primary.Stop(pgserver.Immediate); err != nil {
		t.Fatal(err)
	}
	<-term.Done()
	if cause := context.Cause(term); !errors.Is(cause, leader.ErrLeadershipLost) {
		t.Errorf("cause = %v, want ErrLeadershipLost", cause)
	}
	awaitRefusals(t, onStandby, 3)

	if err := standby.Promote(t.Context()); err != nil {
		t.Fatal(err)
	}
	awaitLeader(t, onStandby)
	onStandby.requireLeader(t)
	onPrimary.requireStandby(t)
}

// awaitRefusals waits for more warnings that the server is in recovery. It fails the test if the replica has ever led.
func awaitRefusals(t *testing.T, r *replica, more int) {
	t.Helper()
	const warning = "WARN leader: acquire lock connection: the server is in recovery"
	before := len(r.logs.With(warning))
	pgtest.Eventually(t, maxWait, "warnings about a server in recovery", func() (bool, string) {
		if terms := r.logs.With("acquired"); len(terms) != 0 {
			t.Fatalf("a replica on the standby server has led: %q", terms)
		}
		return len(r.logs.With(warning)) >= before+more, strings.Join(r.logs.With(""), "\n")
	})
	r.requireStandby(t)
}

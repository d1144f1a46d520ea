package replica_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/demo/replica"
)

// T8: /readyz follows the result of the last pass.
func TestReadyzFollowsTheReadinessTable(t *testing.T) {
	t.Parallel()
	db, admin := prepare(t)
	const (
		breaks = "ALTER TABLE invitations RENAME COLUMN state TO was_state"
		heals  = "ALTER TABLE invitations RENAME COLUMN was_state TO state"
	)
	expect := func(r *running, moment string, want int) {
		t.Helper()
		r.await(t, moment, func() bool {
			status, answer := r.readiness(t)
			return status == want && answer.Probes["invitations-expire"].OK == (want == http.StatusOK)
		})
	}
	leader := start(t, db.DSN)
	leader.awaitLeader(t)
	expect(leader, "leader, last tick succeeded", http.StatusOK)

	const prefix, undefinedColumn = "workload: invitations-expire: ", "(SQLSTATE 42703)"
	exec(t, admin, breaks)
	expect(leader, "leader, last tick failed", http.StatusServiceUnavailable)
	_, answer := leader.readiness(t)
	if got := answer.Probes["invitations-expire"].Error; got != "failing, see the log" {
		t.Errorf("the probe serves %q", got)
	}
	if log := leader.log.String(); !strings.Contains(log, prefix) || !strings.Contains(log, undefinedColumn) {
		t.Errorf("want %q and an error with %s in the log:\n%s", prefix, undefinedColumn, log)
	}
	if !answer.Probes["approvals-expire"].OK || !answer.Probes["workers"].OK {
		t.Errorf("other probes fail too: %v", answer.Probes)
	}
	exec(t, admin, heals)
	expect(leader, "leader, a later tick succeeded", http.StatusOK)

	exec(t, admin, breaks)
	standby := start(t, db.DSN, func(o *replica.Options) { o.Name, o.LoopInterval = "standby", 2*checkInterval })
	expect(standby, "booted, no tick yet: the boot pass failed", http.StatusServiceUnavailable)
	expect(standby, "standby: its first tick clears the boot pass", http.StatusOK)

	expect(leader, "leader, last tick failed again", http.StatusServiceUnavailable)
	leader.await(t, "demoted", func() bool {
		// Repeat this, because the replica may win the lock back before the other one tries.
		exec(t, admin, `SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND classid = 1886156915
			AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`)
		status, _ := leader.readiness(t)
		return status == http.StatusOK && leader.value(t, "plexsphere_background_leader") == 0
	})
}

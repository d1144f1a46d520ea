package replica_test

import (
	"fmt"
	"net/http"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/demo/replica"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// T5, T6: A failing, panicking or hanging loop is visible in the log, its probe and its metrics. Other loops
// continue.
func TestLoopThatFailsIsVisibleAndOthersContinue(t *testing.T) {
	t.Parallel()
	const (
		loop     = "actions-timeout"
		failed   = `level=WARN msg="background loop tick failed" loop=actions-timeout error="broken on purpose"`
		panicked = `level=ERROR msg="background loop tick panicked" loop=actions-timeout panic="%s" stack="%s `
		probe    = "failing, see the log"
	)
	stack := strings.Fields(string(debug.Stack()))[0] // how a stack trace begins
	for way, tc := range map[string]struct{ probe, line, result string }{
		"error":  {probe, failed, "error"},
		"panic":  {probe, fmt.Sprintf(panicked, "broken on purpose", stack), "panic"},
		"goexit": {probe, fmt.Sprintf(panicked, "runtime.Goexit was called", stack), "panic"},
		"hang":   {},
	} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			r := start(t, pgtest.Database(t).DSN, func(o *replica.Options) {
				o.Faults = map[string]string{loop: way}
			})
			r.awaitLeader(t)
			r.await(t, "two ticks fail, or one hangs", func() bool {
				return r.value(t, "plexsphere_background_loop_ticks_total", loop, tc.result) >= 2 ||
					way == "hang" && r.value(t, "plexsphere_background_loop_running", loop) == 1
			})
			if !strings.Contains(r.log.String(), tc.line) {
				t.Errorf("log without %s:\n%s", tc.line, r.log)
			}
			_, answer := r.readiness(t)
			if got := answer.Probes[loop]; got.Error != tc.probe || got.OK != (tc.probe == "") {
				t.Errorf("probe %v, want %q", got, tc.probe)
			}
			r.awaitTicks(t, "approvals-expire")
			if r.value(t, "plexsphere_background_loop_last_success_timestamp_seconds", loop) != -1 {
				t.Error("a broken loop has a last success")
			}
			r.stop()
			if err := <-r.returned; err != nil {
				t.Errorf("Run = %v", err)
			}
		})
	}
}

// W4: An exhausted loop is named by the probe workers and by metrics. Other loops continue. With the option
// StepDownExhausted, the replica hands over leadership, but leads again if no other one does.
func TestExhaustedLoopIsNamedAndStepsDown(t *testing.T) {
	t.Parallel()
	db := pgtest.Database(t)
	const loop = "sse-relay"
	first := start(t, db.DSN, func(o *replica.Options) {
		o.Faults, o.StepDownExhausted = map[string]string{loop: "exit"}, true
		o.MinBackoff = checkInterval / 4
	})
	first.await(t, "it leads", func() bool { return first.value(t, "plexsphere_background_leader") == 1 })
	second := start(t, db.DSN, func(o *replica.Options) { o.Name = "second" })
	first.await(t, "the worker is exhausted", func() bool {
		status, answer := first.readiness(t)
		return status == http.StatusServiceUnavailable && answer.Probes["workers"].Error ==
			`worker "sse-relay" has exhausted its budget of 3 restarts within 10m0s, see the log`
	})
	for metric, want := range map[string]float64{
		"plexsphere_worker_up": 0, "plexsphere_worker_restarts_total": 3, "plexsphere_worker_exhausted": 1,
	} {
		if got := first.value(t, metric, loop); got != want {
			t.Errorf("%s %v, want %v", metric, got, want)
		}
	}
	second.awaitLeader(t)
	for _, line := range []string{
		`level=ERROR msg="background worker exhausted its restart budget" worker=sse-relay ` +
			`error="broken on purpose" restarts=3`,
		`because="worker sse-relay is exhausted"`,
	} {
		first.await(t, "it logs "+line, func() bool { return strings.Contains(first.log.String(), line) })
	}
	if first.value(t, "plexsphere_background_leader") != 0 {
		t.Error("the first replica leads")
	}
	if first.value(t, "plexsphere_worker_up", "approvals-expire") != 1 {
		t.Error("another worker went down with it")
	}
	second.stop()
	first.awaitLeader(t)
}

// A loop or job whose worker exits runs no pass. It keeps its probe, and its due time for the alerts.
func TestWorkThatExitsKeepsItsProbeAndMetrics(t *testing.T) {
	t.Parallel()
	const loop, job = "access-session-sweep", "sse-signing-key-rotation"
	r := start(t, pgtest.Database(t).DSN, func(o *replica.Options) {
		o.Faults = map[string]string{loop: "exit", job: "exit"}
	})
	r.awaitLeader(t)
	for _, name := range []string{loop, job} {
		r.await(t, name+" is exhausted", func() bool { return r.value(t, "plexsphere_worker_exhausted", name) == 1 })
		if due := r.value(t, "plexsphere_background_loop_due_timestamp_seconds", name); due < 0 || r.ticks(t, name) != 0 {
			t.Errorf("%s is due at %v after %v passes, want a time and no pass", name, due, r.ticks(t, name))
		}
	}
	if _, answer := r.readiness(t); !answer.Probes["access-session-sweeper"].OK || answer.Probes["workers"].OK {
		t.Errorf("probes %v, want that the loop's passes and workers fails", answer.Probes)
	}
}

// T11: Every replica samples the capacity, but only the leader records that it crossed a threshold. A new leader knows
// what the last one recorded.
func TestOnlyTheLeaderPassesTheGate(t *testing.T) {
	t.Parallel()
	db, admin := prepare(t)
	first := start(t, db.DSN, func(o *replica.Options) { o.Name = "first" })
	first.awaitLeader(t)
	second := start(t, db.DSN, func(o *replica.Options) { o.Name = "second" })
	sample := func(r *running, used, crossings int) {
		t.Helper()
		exec(t, admin, "INSERT INTO capacity_samples (used_percent, sampled_at) VALUES ($1, now())", used)
		r.await(t, "both have sampled, and the leader has recorded the crossing", func() bool {
			var sampled, recorded int
			err := admin.QueryRow(t.Context(), `SELECT count(DISTINCT replica), (SELECT count(*) FROM capacity_crossings)
				FROM passes WHERE loop = 'capacity-collector' AND began_at > (SELECT max(sampled_at) FROM capacity_samples)`).
				Scan(&sampled, &recorded)
			if err != nil || recorded > crossings {
				t.Fatalf("%d crossings, want %d; %v", recorded, crossings, err)
			}
			return sampled == 2 && recorded == crossings
		})
	}
	sample(first, 90, 1)
	sample(first, 70, 1)
	first.stop()
	second.awaitLeader(t)
	start(t, db.DSN, func(o *replica.Options) { o.Name = "third" })
	sample(second, 70, 1)
	sample(second, 50, 2)
	var others int
	if err := admin.QueryRow(t.Context(), "SELECT count(*) FROM passes WHERE origin = 'leader' AND fence IS NULL").
		Scan(&others); err != nil || others > 0 {
		t.Errorf("the gate was open in %d passes of replicas that did not lead, %v", others, err)
	}
}

//go:build long

package alerts_test

import (
	"io"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// A story proves something only if the real exporter sends the same series. So both go through the same states.
func TestLongModelSendsWhatTheExporterSends(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	server, program := pgtest.Cluster(t, pgserver.Options{}), rig.Commands(t)+"/leader-exporter"
	db := &pgtest.DB{DSN: server.DSN("postgres")}
	must(server.Exec(t.Context(), "postgres", readFile(t, "../dev/compat/testdata/stored/tables-2/schedule.sql")))
	var process *rig.Process
	start := func() {
		cmd := exec.Command(program, "--poll.interval=50ms")
		cmd.Env = append(cmd.Environ(), "LEADER_EXPORTER_DSN="+db.DSN, "LEADER_EXPORTER_CHECK_INTERVAL=none")
		process = rig.Serve(t, cmd)
	}
	takeLock := func(name string) {
		must(server.Exec(t.Context(), "postgres", "SELECT pg_terminate_backend(pid) FROM pg_locks WHERE objsubid = 2"))
		_, err := db.Connect(t).Exec(t.Context(),
			"SELECT set_config('application_name', $1, false), pg_advisory_lock(1886156915, 1)", name)
		must(err)
	}

	// Each state lasts a minute in the model.
	w := job{every: minute}.play(7 * minute)
	w.replicas, w.stranger = []replica{{terms: []span{{3 * minute, 4 * minute}}}}, span{2 * minute, 3 * minute}
	var x watcher
	for i, state := range []struct {
		name, shows   string
		down, standby bool
		enter         func()
	}{
		{"a start without a server", `failures_total{.*} [1-9]`, true, false, func() {
			must(server.Stop(pgserver.Fast))
			start()
		}},
		{"a free lock", `leader_lock_held{.*} 0`, false, false, func() { must(server.Start(t.Context())) }},
		{"psql", `leader_lock_held{.*} 1`, false, false, func() { takeLock("psql") }},
		{"a leader", `leader_lock_led{.*} 1`, false, false, func() { takeLock("api") }},
		{"a lost server", `leader_lock_up{.*} 0`, true, false, func() { must(server.Stop(pgserver.Fast)) }},
		{"a standby", `in_recovery{.*} 1`, false, true, func() {
			must(server.Demote())
			must(server.Start(t.Context()))
		}},
		{"a start on a standby", `in_recovery{.*} 1`, false, true, func() {
			start()
			x = watcher{}
		}},
	} {
		state.enter()
		during := span{i * minute, (i + 1) * minute}
		w.databaseDown, w.standby = map[bool]span{true: during}[state.down], map[bool]span{true: during}[state.standby]
		for now := during[0]; now < during[1]; now++ {
			w.poll(&x, now)
		}
		model := seriesRead{rules: shippedRules(t)}
		w.exportLock(&x, during[1]-1, func(name, _ string, value int) { model.add(name, value != 0) })
		pgtest.Eventually(t, time.Minute, state.name, func() (bool, string) {
			page, sent := metricsOf(t, process), seriesRead{rules: model.rules}
			for _, sample := range regexp.MustCompile(`(?m)^(\w+).* (\S+)$`).FindAllStringSubmatch(page, -1) {
				sent.add(sample[1], sample[2] != "0")
			}
			diff := cmp.Diff(model.names, sent.names)
			return diff == "" && regexp.MustCompile(state.shows).MatchString(page), "(-model +exporter):\n" + diff
		})
	}
}

// seriesRead lists those metrics that the rules read. Unless a value is a time, the list also says if it is 0.
type seriesRead struct {
	rules []shippedRule
	names []string
}

func (s *seriesRead) add(name string, isPositive bool) {
	word := regexp.MustCompile(`\b` + name + `\b`)
	if !slices.ContainsFunc(s.rules, func(r shippedRule) bool { return word.MatchString(r.Expr) }) {
		return
	}
	if !isPositive && !strings.HasSuffix(name, "_seconds") {
		name += " is 0"
	}
	s.names = slices.Compact(slices.Sorted(slices.Values(append(s.names, name))))
}

func metricsOf(t *testing.T, exporter *rig.Process) string {
	t.Helper()
	response, err := http.Get("http://" + exporter.Address + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

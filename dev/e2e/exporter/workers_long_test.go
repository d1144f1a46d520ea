//go:build long

package exporter_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/freeport"
	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// failingOnce is a step of work that raises an exception the first time, and then says that it has succeeded.
const failingOnce = `work.calls = getattr(work, "calls", -1) + 1; 1 / work.calls; logging.warning("it has succeeded")`

// Three workers of gunicorn follow docs/gauge.md, up to its test. They do not notice a lost connection, and their work
// goes on after an exception.
func testWorkersOnOnePort(t *testing.T) {
	t.Parallel()
	s := newPython(t, without(heartbeat, idleTimeout)...)
	address, err := freeport.Address()
	must(t, err)
	cmd := exec.Command(python(), "-m", "gunicorn", "--workers=3", "--bind="+address, "app:metrics")
	cmd.Dir, cmd.Env = filepath.Dir(s.program),
		append(os.Environ(), "DATABASE_URL="+s.dsn, "PROMETHEUS_MULTIPROC_DIR="+t.TempDir())
	for name, text := range map[string]string{"app.py": "multiprocess_mode", "gunicorn.conf.py": "child_exit"} {
		source := regexp.MustCompile(`(?m)^   `).ReplaceAllString(manual.Block(t, "python", text), "") // it is in a list
		source = strings.Replace(source, "pass  # one step of your work", failingOnce, 1)
		must(t, os.WriteFile(filepath.Join(cmd.Dir, name), []byte(source), 0o600))
	}
	gunicorn := rig.Start(t, cmd)
	gunicorn.IsForeign = true
	again := regexp.MustCompile(`(?s)ZeroDivisionError.*:it has succeeded`)
	eventually(t, "the work logs its exception, and then succeeds", func() (bool, string) {
		return again.MatchString(gunicorn.Log.String()), gunicorn.Log.String()
	})
	s.monitor(t, "none", address)

	query := strings.NewReplacer("prod", "reports", "5m", "10s").Replace(manual.Block(t, "promql", "avg_over_time(plex"))
	// The term outlasts the wait of each page.
	awaitLeader := func(except string) string {
		answer := s.await(t, fmt.Sprintf(`leader_lock_holder_info{application_name!=%q}
			and on () leader_lock_term_age_seconds > 15 and on () count(%s) == 1 and on () %[2]s == 1`, except, query))
		return regexp.MustCompile(`"application_name":"([^"]+)"`).FindStringSubmatch(answer)[1]
	}
	first := awaitLeader("")
	pid, err := strconv.Atoi(first[strings.LastIndex(first, "-")+1:])
	must(t, err)
	must(t, syscall.Kill(pid, syscall.SIGKILL))
	awaitLeader(first)
	const paged = `count_over_time(ALERTS{alertstate="firing",severity="critical"%s}[1h])`
	s.await(t, "absent("+fmt.Sprintf(paged, "")+")")

	must(t, s.server.Exec(t.Context(), "postgres", "SELECT pg_terminate_backend(pid) FROM pg_locks WHERE objid = 42"))
	s.awaitPage(t, `BackgroundLeaderMultiple.*2 replicas of deployment reports`)
	s.await(t, "absent("+fmt.Sprintf(paged, `,alertname="BackgroundLeaderMissing"`)+")")
}

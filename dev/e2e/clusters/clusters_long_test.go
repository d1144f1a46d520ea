//go:build long

// Package clusters_test follows docs/scale-out.md with two clusters on this machine.
package clusters_test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

// recipe is one of the page's ways to evaluate the rules.
type recipe struct {
	commands string // a text in its block of commands, the last of which evaluates the rules
	writeURL string // a pattern for its URL in the senders' configuration
	answer   string // of doctor, for both pages
}

func TestClustersPageThroughACentralPrometheus(t *testing.T) {
	recipe{commands: "--config.file=central.yml", writeURL: `http://\S+/write`, answer: "yes"}.test(t)
}

// "make test-thanos" builds Thanos, and puts it on the PATH.
func TestClustersPageThroughThanos(t *testing.T) {
	recipe{commands: "thanos receive", writeURL: `http://\S+/receive`, answer: "not checked"}.test(t)
}

// test gives each scenario its own deployment, so that all wait at the same time. Deployment prod stays healthy.
func (r recipe) test(t *testing.T) {
	t.Setenv("PATH", rig.Commands(t)+":"+os.Getenv("PATH"))

	shared := pgtest.Cluster(t, pgserver.Options{Settings: map[string]string{"max_connections": "500"}})
	primary := pgtest.Cluster(t, pgserver.Options{})
	standby := pgtest.Standby(t, primary, pgserver.Options{})
	all := map[string]*deployment{"old-primary": startDeployment(t, eitherServer(primary, standby))}
	for _, name := range []string{"prod", "takeover", "no-leader", "two-leaders", "late-takeover", "late-outage"} {
		all[name] = startDeployment(t, pgtest.On(t, shared).DSN)
	}

	c := newCentral(t)
	clusters := map[string]*cluster{}
	for _, name := range []string{east, west} {
		clusters[name] = startCluster(t, name, all, c.senderConfig(t, r))
	}
	c.start(t, r)
	complete := fmt.Sprintf("count(time() - timestamp(leader_lock_led) < 15) == 4 * %d", len(all))
	c.await(t, complete)
	c.await(t, fmt.Sprintf("count(plexsphere_background_leader) == 4 * %d", len(all)))
	c.await(t, "count(count by (instance) (leader_lock_up)) == 2") // both have the same address

	t.Log("each fault pages once, although two exporters and four Prometheus servers report it")
	all["takeover"].replicas[east].Stop()
	all["no-leader"].stop()
	all["two-leaders"].restart(t, west, pgtest.On(t, shared).DSN)
	must(t, primary.Stop(pgserver.Fast))
	must(t, standby.Promote(t.Context()))
	c.await(t, `leader_lock_timeline{deployment="old-primary"} == 2`)
	switchServers(t, standby, primary)

	want := map[string][]string{
		"no-leader":   {"BackgroundLeaderMissing firing"},
		"two-leaders": {"BackgroundLeaderMultiple firing"},
		"old-primary": {"BackgroundLeaderOnOldPrimary firing"},
	}
	c.pager.await(t, want)
	c.await(t, `ALERTS{deployment="two-leaders"}`) // the dashboards read it
	c.awaitHealthyRules(t)
	for name, address := range all["two-leaders"].addresses {
		if text := c.pager.description("two-leaders"); !strings.Contains(text, name+"/"+address) {
			t.Errorf("the page does not name the leader in %s: %s", name, text)
		}
	}

	// The lost Prometheus marks no series as stale, so its last samples keep saying that east leads.
	t.Log("without one exporter and one Prometheus, the pages resolve, and only a new outage pages")
	clusters[west].exporter.Stop()
	clusters[east].pair[0].kill()
	all["late-takeover"].replicas[east].Stop()
	all["late-outage"].stop()
	all["no-leader"].restart(t, west, all["no-leader"].dsn)
	all["two-leaders"].restart(t, west, all["two-leaders"].dsn)
	switchServers(t, primary, standby)

	for name, pages := range want {
		want[name] = append(pages, strings.Replace(pages[0], "firing", "resolved", 1))
	}
	want["late-outage"] = []string{"BackgroundLeaderMissing firing"}
	c.pager.await(t, want)
	c.await(t, fmt.Sprintf(`leader_lock_term_age_seconds{deployment="late-takeover"} > %d
		and on (deployment, instance, prometheus_replica) leader_lock_holder_info{application_name=~".*west"}`, slowestPage))

	t.Log("both return, and the page's checks pass")
	clusters[west].exporter.start(t)
	clusters[east].pair[0].start(t)
	c.await(t, complete)
	c.requireDoctor(t, r)

	write(t, c.folder, "rules/test-alert.yml", manual.Block(t, "yaml", "alert: BackgroundLeaderTest"))
	must(t, c.evaluator.cmd.Process.Signal(syscall.SIGHUP))
	want["made-up-for-a-test"] = []string{"BackgroundLeaderTest firing"}
	c.pager.await(t, want)
}

// requireDoctor runs the page's command with the right total, and with a replica that no cluster scrapes.
func (c *central) requireDoctor(t *testing.T, r recipe) {
	t.Helper()
	command := c.onLoopback(t, manual.Block(t, "sh", "doctor --prometheus.url=http://central"))
	answers := fmt.Sprintf("Page for no leader: %[1]s. Page for two leaders: %[1]s.", r.answer)

	eventually(t, "doctor answers "+r.answer, func() (bool, string) {
		out, err := shell(c.folder, replace(t, command, `--replicas=\d+`, "--replicas=2")).CombinedOutput()
		return err == nil && strings.Contains(string(out), answers), fmt.Sprintf("%v\n%s", err, out)
	})

	out, err := shell(c.folder, replace(t, command, `--replicas=\d+`, "--replicas=3")).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "Page for two leaders: no.") {
		t.Errorf("doctor does not miss a third replica: %v\n%s", err, out)
	}
}

// eitherServer returns a connection string for whichever server is a primary.
func eitherServer(first, second *pgserver.Server) string {
	address := fmt.Sprint("127.0.0.1:", first.Port())

	return strings.Replace(first.DSN("postgres"), address, fmt.Sprint(address, ",127.0.0.1:", second.Port()), 1) +
		"&target_session_attrs=read-write"
}

func switchServers(t *testing.T, from, to *pgserver.Server) {
	t.Helper()
	must(t, to.Start(t.Context()))
	must(t, from.Stop(pgserver.Fast))
}

package alerts_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"gopkg.in/yaml.v3"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
)

// A reader adds the blocks of "Get paged" to a running Prometheus and Alertmanager, and pastes its commands. Only the
// addresses and the delays differ. TestScrapeConfigIsThatOfTheQuickStart covers the scrape jobs.
func TestStepsOfGetPagedEndWithATestPage(t *testing.T) {
	t.Parallel()
	folder, pager, tickets := t.TempDir(), startService(t, pagerDuty), startService(t, slack)
	local := strings.NewReplacer("https://hooks.slack.com/services/YOUR-HOOK", tickets.url,
		"group_wait: 30s", "group_wait: 0s", "interval: 15s", "interval: 1s")
	save := func(name, content string) {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(local.Replace(content)), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	save("alertmanager.yml", "{route: {receiver: own}, receivers: [{name: own}]}")
	alertmanager := exec.Command(alertmanagerProgram(), "--config.file="+filepath.Join(folder, "alertmanager.yml"),
		"--storage.path="+t.TempDir(), "--cluster.listen-address=")
	address := rig.ServeReady(t, alertmanager).Address

	config := strings.Replace(blockOfGetPaged(t, "yaml", "alerting:"), "127.0.0.1:9093", address, 1)
	save("prometheus.yml", config)
	prometheus := exec.Command("prometheus", "--config.file="+filepath.Join(folder, "prometheus.yml"),
		"--storage.tsdb.path="+t.TempDir(), "--rules.alert.resend-delay=1s")
	rig.ServeReady(t, prometheus)

	fill := strings.NewReplacer("sudo ", "", "/etc/prometheus", folder,
		"PROMETHEUS-PID", strconv.Itoa(prometheus.Process.Pid), "ALERTMANAGER-PID", strconv.Itoa(alertmanager.Process.Pid))
	paste := func(text string) {
		command := exec.CommandContext(t.Context(), "sh", "-c", fill.Replace(blockOfGetPaged(t, "sh", text)))
		command.Dir = manual.Root(t)
		if out, err := command.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}

	paste("cp deploy/")
	config += blockOfGetPaged(t, "yaml", "rule_files:")
	save("prometheus.yml", config)

	route := blockOfGetPaged(t, "yaml", "group_by:") + "  receiver: own\n"
	receivers := blockOfGetPaged(t, "yaml", "receivers:") + "  - name: own\n"
	save("alertmanager.yml", fmt.Sprintf("global: {pagerduty_url: %q}\n%s%s", pager.url, route, receivers))
	paste("amtool check-config")

	save("test-alert.yml", blockOfGetPaged(t, "yaml", "alert: "))
	save("prometheus.yml", config+"  - test-alert.yml\n")
	paste("kill -HUP PROMETHEUS-PID\n")

	pgtest.Eventually(t, 2*time.Minute, "the pager shows the test alert", func() (bool, string) {
		shown, _ := pager.state()
		return strings.Contains(shown, "A test of leader-exporter"), shown
	})
}

func TestManualShowsTheRouteAndTextsOfTheShippedFiles(t *testing.T) {
	t.Parallel()
	var plain routing
	var values struct{ Alertmanager struct{ Config routing } }
	decodeText(t, blockOfGetPaged(t, "yaml", "group_by:")+blockOfGetPaged(t, "yaml", "receivers:"), &plain)
	decodeText(t, manual.Block(t, "yaml", `alertname="Watchdog"`), &values)
	stack := values.Alertmanager.Config

	if diff := cmp.Diff(routingOfStack(t).Route, stack.Route); diff != "" {
		t.Errorf("the stack's routes (-shipped +shown):\n%s", diff)
	}

	var example routing
	decodeWithReceivers(t, exampleConfig, &example)
	want := textsOf(example.Receivers)
	for key := range want {
		if !strings.HasPrefix(key, "pagerduty") && !strings.HasPrefix(key, "slack") {
			delete(want, key)
		}
	}

	plain.Receivers = append(plain.Receivers, map[string]any{"name": "null"})
	for _, shown := range []routing{plain, stack} {
		requireRoutingOfExample(t, shown)
		if diff := cmp.Diff(want, textsOf(shown.Receivers)); diff != "" {
			t.Errorf("texts (-example +shown):\n%s", diff)
		}
	}
}

// Most files have routes already. A second key routes is an error, and a later entry would never get the alerts.
func TestRouteFitsIntoAFileThatHasRoutes(t *testing.T) {
	t.Parallel()
	manual.Page(t, "the first entry of `route.routes`")

	const own = "    - {receiver: own, matchers: [severity=critical]}\n  receiver: tickets\n"
	var config routing
	decodeText(t, blockOfGetPaged(t, "yaml", "group_by:")+own+"receivers: [{name: pager}, {name: tickets}, {name: own}]",
		&config)
	file := saveRouting(t, config)

	requireReceiver(t, file, "pager", "alertname=BackgroundLeaderMissing", "severity=critical")
	requireReceiver(t, file, "own", "alertname=DiskFull", "severity=critical")
}

func TestMatcherForOneTeamTakesOnlyItsAlerts(t *testing.T) {
	t.Parallel()
	const first = "    - matchers:\n"
	route := strings.Replace(blockOfGetPaged(t, "yaml", "group_by:"), first,
		first+"        "+blockOfGetPaged(t, "yaml", "deployment=~"), 1)

	var config routing
	decodeText(t, route+"  receiver: others\nreceivers: [{name: pager}, {name: tickets}, {name: others}]", &config)
	file := saveRouting(t, config)

	for deployment, receiver := range map[string]string{"shop": "pager", "shop-test": "pager", "billing": "others"} {
		requireReceiver(t, file, receiver, "alertname=BackgroundLeaderMissing", "severity=critical", "deployment="+deployment)
	}
}

func TestMatcherForInhibitRulesExcludesEachAlert(t *testing.T) {
	t.Parallel()
	matcher := strings.TrimSpace(strings.TrimPrefix(blockOfGetPaged(t, "yaml", "alertname!~"), "- "))

	var config routing
	config.Route.Receiver = "excluded"
	config.Route.Routes = []map[string]any{{"receiver": "matched", "matchers": []string{matcher}}}
	config.Receivers = []any{map[string]any{"name": "excluded"}, map[string]any{"name": "matched"}}
	file := saveRouting(t, config)

	requireReceiver(t, file, "matched", "alertname=DiskFull")
	for _, rule := range shippedRules(t) {
		requireReceiver(t, file, "excluded", "alertname="+rule.Alert)
	}
}

// blockOfGetPaged returns the page's only block with the text, without the indentation that a list gives it.
func blockOfGetPaged(t *testing.T, language, text string) string {
	t.Helper()
	_, page := manual.Page(t, "alert: BackgroundLeaderTest\n        expr")

	var blocks []string
	for _, match := range regexp.MustCompile("(?s)( *)```"+language+"(\n.*?)```").FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, strings.ReplaceAll(match[2], "\n"+match[1], "\n")[1:])
	}

	blocks = slices.DeleteFunc(blocks, func(block string) bool { return !strings.Contains(block, text) })
	if len(blocks) != 1 {
		t.Fatalf("want one block of %s with %q, but there are %q", language, text, blocks)
	}
	return blocks[0]
}

func decodeText(t *testing.T, text string, into any) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), into); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
}

func alertmanagerProgram() string {
	if _, err := exec.LookPath("alertmanager"); err != nil {
		return "prometheus-alertmanager" // its name in Debian
	}
	return "alertmanager"
}

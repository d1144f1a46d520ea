package chart_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

// The manual's command turns its rule file into a PrometheusRule.
func (c cluster) testTestAlert(t *testing.T) {
	command := exec.CommandContext(t.Context(), "sh", "-ec", manual.Block(t, "sh", "name: background-leader-test"))
	command.Dir = t.TempDir()
	command.Env = []string{
		"HOME=" + command.Dir, "KUBECONFIG=" + c.kubeconfig, "PATH=" + installed(t, "bin") + ":" + os.Getenv("PATH"),
	}
	writeIn(t, command.Dir, "test-alert.yml", manual.Block(t, "yaml", "alert: BackgroundLeaderTest"))

	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	got := c.run(t, "kubectl", "get", "prometheusrule", "background-leader-test", "--output=jsonpath={.spec..alert}")
	if got != "BackgroundLeaderTest" {
		t.Errorf("the rule's alerts are %q", got)
	}
	c.run(t, "kubectl", "delete", "prometheusrule", "background-leader-test")
}

// The manual's route for failing work fits into the AlertmanagerConfig.
func (c cluster) testRouteForWork(t *testing.T) {
	const routes = "\n    routes:\n"
	route := regexp.MustCompile(`(?m)^`).ReplaceAllString(manual.Block(t, "yaml", "matchType"), "      ")
	config := strings.Replace(read(t, alertmanagerConfig), routes, routes+route+"\n", 1)

	got := c.in(t, "route-for-work").run(t, "kubectl", "create", "--filename="+write(t, config),
		"--output=jsonpath={.spec.route.routes[0].matchers[*].name}")
	if got != "alertname deployment" {
		t.Errorf("the first route matches %q", got)
	}
}

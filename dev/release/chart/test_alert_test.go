package chart_test

import (
	"os"
	"os/exec"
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

package chart_test

import (
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

// The manual's PrometheusRule has the same test alert as its rule file.
func (c cluster) testTestAlert(t *testing.T) {
	command := exec.CommandContext(t.Context(), "sh", "-ec", manual.Block(t, "sh", "name: background-leader-test"))
	command.Dir = t.TempDir()
	command.Env = []string{
		"HOME=" + command.Dir, "KUBECONFIG=" + c.kubeconfig, "PATH=" + installed(t, "bin") + ":" + os.Getenv("PATH"),
	}

	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	got := c.run(t, "kubectl", "get", "prometheusrule", "background-leader-test", "--output=jsonpath={.spec}")
	requireSameYAML(t, manual.Block(t, "yaml", "alert: BackgroundLeaderTest"), got)
	c.run(t, "kubectl", "delete", "prometheusrule", "background-leader-test")
}

func TestManualShowsTheShippedPodMonitor(t *testing.T) {
	t.Parallel()
	requireSameYAML(t, read(t, manifests+"replicas.podmonitor.yaml"), manual.Block(t, "yaml", "kind: PodMonitor"))
}

func requireSameYAML(t *testing.T, want, got string) {
	t.Helper()
	var wanted, gotten any
	if err := errors.Join(yaml.Unmarshal([]byte(want), &wanted), yaml.Unmarshal([]byte(got), &gotten)); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(wanted, gotten); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// No pod runs here, so the manual's command is compared with the one that Helm prints and the label that it installs.
func (c cluster) testDoctorCommand(t *testing.T) {
	r := c.newReader(t, "doctor")
	notes, err := r.paste(t, installBlock(t))
	if err != nil {
		t.Fatalf("%v\n%s", err, notes)
	}

	oneLine := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	shown := oneLine(manual.Block(t, "sh", "prometheus-operated"))
	command, flags, _ := strings.Cut(strings.TrimPrefix(shown, "kubectl "), " --deployment=shop")
	if !strings.Contains(oneLine(notes), command) {
		t.Errorf("Helm does not print %q:\n%s", command, notes)
	}

	service, _, _ := strings.Cut(flags, " ")
	if values := read(t, r.file); !strings.Contains(values, `"$(POD_NAMESPACE)`+service+`"`) {
		t.Errorf("the deployment label does not end in %q:\n%s", service, values)
	}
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

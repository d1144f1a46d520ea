package chart_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

// A second team repeats the manual's first steps, with its own files, in the namespace of a service that already pages.
// Each step must fail and change nothing. The first team can still change its settings.
func (c cluster) testSecondInstall(t *testing.T) {
	_, page := manual.Page(t, "a copy of the PodMonitor")
	steps := instructions{t, strings.Join(strings.Fields(page), " ")}
	readme := instructions{t, read(t, chart+"/README.md")}
	values := deploy + "/helm/examples/prometheus-operator.yaml"

	const helmCommand = `(helm [a-z -]+?) leader-exporter `
	install := func(s instructions) string { return s.find(helmCommand) + " leader-exporter " + chart + " -f" }
	plain := func(file string) string { return steps.find("`(kubectl [^`]*) " + file + "`") }
	monitor := steps.find("`(kubectl \\w+ -f) podmonitor.yaml`")
	route := steps.find("`(kubectl \\w+ -f) route.yaml`")

	// The second team changes something in each file, but not the name of an object.
	secondTeam := strings.NewReplacer(
		"/api", "/billing",
		"127.0.0.1:9099", "billing.example.com",
		"release: kube-prometheus-stack", "release: billing",
	)

	for name, tc := range map[string]struct{ command, file, change string }{
		"helm":    {install(steps), values, "helm upgrade leader-exporter " + chart + " -f"},
		"readme":  {install(readme), values, "helm upgrade leader-exporter " + chart + " -f"},
		"monitor": {monitor, manifests + "replicas.podmonitor.yaml", "kubectl replace -f"},
		"route":   {route, alertmanagerConfig, "kubectl replace -f"},
		"plain":   {plain("leader-exporter.yaml"), manifests + "leader-exporter.yaml", "kubectl apply -f"},
		"rules":   {plain("prometheus-operator.yaml"), manifests + "prometheus-operator.yaml", "kubectl apply -f"},
	} {
		t.Run(name, func(t *testing.T) {
			c := c.in(t, "second-"+filepath.Base(t.Name()))
			command, change := strings.Fields(tc.command), strings.Fields(tc.change)
			changed := write(t, secondTeam.Replace(read(t, tc.file)))

			c.run(t, command[0], append(command[1:], tc.file)...)
			before := c.versions(t)

			if _, _, err := c.try(t, command[0], append(command[1:], changed)...); err == nil {
				t.Errorf("%s succeeds a second time", tc.command)
			}
			if after := c.versions(t); after != before {
				t.Fatalf("%s has changed\n%s\nto\n%s", tc.command, before, after)
			}

			c.run(t, change[0], append(change[1:], changed)...)
			if c.versions(t) == before {
				t.Errorf("%s changes nothing", tc.change)
			}
		})
	}
}

// versions lists the objects that a service needs to page, each with the version that changes when it is written.
func (c cluster) versions(t *testing.T) string {
	t.Helper()
	const kinds = "deployments,services,configmaps,servicemonitors,podmonitors,prometheusrules,alertmanagerconfigs"
	return c.run(t, "kubectl", "get", kinds,
		"--output=custom-columns=KIND:.kind,NAME:.metadata.name,VERSION:.metadata.resourceVersion")
}

package chart_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// A namespace has the service api, and gets billing as the manual says. In the second namespace, the labels also begin
// with the cluster's name. Each service's replicas and lock must share a label that the other service does not have.
func (c cluster) testAnotherService(t *testing.T) {
	_, page := manual.Page(t, "a copy of the PodMonitor")
	steps := instructions{t, strings.Join(strings.Fields(page), " ")}
	values := strings.ReplaceAll(steps.within(installBlock(t), `(?s)\nimage: .*?\n(.*)EOF`), `\$`, "$") + alertValues(t)
	monitor := read(t, manifests+"replicas.podmonitor.yaml")
	program, api, billing := buildExporter(t), pgtest.Database(t), pgtest.Database(t)
	secrets := map[string]map[string]string{
		"leader-exporter": {"dsn": api.DSN},
		steps.find(`a new Secret: .*? generic (\S+)`): {steps.find(`a new Secret: .*?--from-literal=(\w+)`): billing.DSN},
	}

	var jobs []fields
	var want []string
	for _, setup := range []struct{ namespace, label, values, monitor string }{
		{"store", "store", values, monitor},
		{
			"books", "staging/books",
			strings.Replace(values, "$(POD_NAMESPACE)/api", steps.find("`([^`]*)` in the values"), 1),
			strings.Replace(monitor, "$1/api", steps.find("`([^`]*)` in the PodMonitor"), 1),
		},
	} {
		c = c.in(t, setup.namespace)
		c.install(t, chart, "--values="+write(t, setup.values))
		c.run(t, "kubectl", "create", "--filename="+write(t, setup.monitor))

		c.install(t, chart, "--values="+write(t, addTarget(t, setup.values)))
		c.run(t, "kubectl", "create", "--filename="+write(t, steps.copyMonitor(setup.monitor)))

		jobs = append(jobs, c.exporterJobWith(t, program, secrets))
		for app, db := range map[string]*pgtest.DB{"api": api, "billing": billing} {
			jobs = append(jobs, c.appJobs(t, app, db.DSN)...)
			for _, source := range []string{app + "-0", app + "-1", db.Name} {
				want = append(want, fmt.Sprintf("%s in %s: %s/%s", source, setup.namespace, setup.label, app))
			}
		}
	}

	var got []string
	for _, sample := range scrape(t, jobs, `{__name__=~"plexsphere_background_leader|leader_lock_held"}`, len(want)) {
		source, isLock := sample.Metric["datname"]
		if !isLock {
			source = sample.Metric["pod"]
		}
		got = append(got, fmt.Sprintf("%s in %s: %s", source, sample.Metric["namespace"], sample.Metric["deployment"]))
	}

	slices.Sort(got)
	slices.Sort(want)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("deployment labels (-want +got):\n%s", diff)
	}
}

// instructions is a page of the manual on one line. Its methods take each name and value from it.
type instructions struct {
	t    *testing.T
	text string
}

// find returns the pattern's group.
func (s instructions) find(pattern string) string {
	s.t.Helper()
	return s.within(s.text, pattern)
}

// within is find for a block of the page.
func (s instructions) within(block, pattern string) string {
	s.t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(block)
	if match == nil {
		s.t.Fatalf("the manual lacks %s", pattern)
	}
	return match[1]
}

// addTarget returns the values with a second target and its Secret. The target gets the prefix of the first one.
func addTarget(t *testing.T, values string) string {
	t.Helper()
	first := regexp.MustCompile(`(?m)^    - name: .*\n(      .*\n)+`).FindString(values)
	prefix := regexp.MustCompile(`deployment: ".*/`).FindString(first)

	block := regexp.MustCompile(`(?m)^    `).ReplaceAllString(manual.Block(t, "yaml", "/run/secrets/billing/dsn"), "")
	second := regexp.MustCompile(`(?m)^    - name: billing\n(      .*\n)+`).FindString(block)
	second = strings.Replace(second, `deployment: "$(POD_NAMESPACE)/`, prefix, 1)

	secrets := regexp.MustCompile(`secrets: .*`).FindString(block)
	return strings.NewReplacer(first, first+second, "secrets: [leader-exporter]", secrets).Replace(values)
}

// copyMonitor renames the service in each field that the step names.
func (s instructions) copyMonitor(monitor string) string {
	keys := s.find("with `billing` in place of `api` (.*?)\\.")
	for _, key := range regexp.MustCompile("`(\\w+)`").FindAllStringSubmatch(keys, -1) {
		monitor = regexp.MustCompile(`\b(`+key[1]+`: \S*)api\b`).ReplaceAllString(monitor, "${1}billing")
	}
	return monitor
}

package chart_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
)

func TestLintFindsNothing(t *testing.T) {
	t.Parallel()
	examples(t, func(t *testing.T, values string) {
		if out, problems, err := helm(t, "lint", "--strict", chart, "--values="+values); err != nil {
			t.Errorf("%v\n%s%s", err, out, problems)
		}
	})
}

func TestSelectorsMatchTheExporter(t *testing.T) {
	t.Parallel()
	examples(t, func(t *testing.T, values string) {
		objects := decode(t, render(t, "--values="+values))
		pod := find[*apps.Deployment](t, objects).Spec.Template
		service := find[*core.Service](t, objects)
		requireSelected(t, service.Spec.Selector, pod.Labels)
		for _, object := range objects {
			switch object := object.(type) {
			case *monitoring.ServiceMonitor:
				requireSelected(t, object.Spec.Selector.MatchLabels, service.Labels)
			case *networking.NetworkPolicy:
				requireSelected(t, object.Spec.PodSelector.MatchLabels, pod.Labels)
			}
		}
	})
}

// If the new pod started first, it could wait for ever for a volume that the old pod uses on another node.
func TestOldPodFreesItsVolumeForTheNewOne(t *testing.T) {
	t.Parallel()
	objects := decode(t, render(t, "--values="+deploy+"/helm/examples/history.yaml"))
	strategy := find[*apps.Deployment](t, objects).Spec.Strategy
	if update := strategy.RollingUpdate; update == nil || *update.MaxSurge != intstr.FromInt32(0) {
		t.Errorf("strategy %v, want one that stops the old pod first", strategy)
	}
}

func requireSelected(tb testing.TB, selector, of map[string]string) {
	tb.Helper()
	if len(selector) == 0 || !labels.SelectorFromSet(selector).Matches(labels.Set(of)) {
		tb.Errorf("the selector %v does not match the labels %v", selector, of)
	}
}

// They are also in a plain copy of the chart's folder.
func TestDashboardsAreThoseOfTheProject(t *testing.T) {
	t.Parallel()
	found := 0
	const folder = "--set=dashboards.annotations.grafana_folder=Jobs"
	for _, object := range template(t, "a", copyChart(t, t.TempDir()), "--set=dashboards.enabled=true", folder) {
		config, ok := object.(*core.ConfigMap)
		if !ok || config.Labels["grafana_dashboard"] != "1" || config.Annotations["grafana_folder"] != "Jobs" {
			continue
		}
		for name, content := range config.Data {
			want, err := os.ReadFile("../../../dashboards/" + strings.TrimPrefix(name, "leader-exporter-"))
			if err != nil || strings.TrimSpace(string(want)) != strings.TrimSpace(content) {
				t.Errorf("%s differs from the dashboard of the project: %v", name, err)
			}
			found++
		}
	}
	if found != 2 {
		t.Errorf("%d dashboards, want 2", found)
	}
}

// The time of a checkout does not matter.
func TestPackageDependsOnTheCommitOnly(t *testing.T) {
	t.Parallel()
	var packages [2][]byte
	for i := range packages {
		dist := t.TempDir()
		command := exec.CommandContext(t.Context(), "make", "-C", "../../..", "chart", "DIST="+dist, "RELEASE_VERSION=1.2.3")
		if out, err := command.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		path := filepath.Join(dist, "leader-exporter-1.2.3.tgz")
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		packages[i] = content
		out, problems, err := helm(t, "template", path)
		if err != nil || !strings.Contains(out, "ghcr.io/plexsphere/leader-exporter:1.2.3") {
			t.Errorf("the package does not install its own version: %v\n%s", err, problems)
		}
	}
	if !bytes.Equal(packages[0], packages[1]) {
		t.Error("the second package differs")
	}
}

// The image of a version exists only after its release.
func TestCheckoutInstallsTheNewestRelease(t *testing.T) {
	t.Parallel()
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	newest := "0.1.0"
	if release := regexp.MustCompile(`(?m)^## \[(\d.*)\]`).FindSubmatch(changelog); release != nil {
		newest = string(release[1])
	}
	out, problems, err := helm(t, "show", "chart", chart)
	if err != nil {
		t.Fatalf("%v\n%s", err, problems)
	}
	for _, field := range []string{"version", "appVersion"} {
		if !strings.Contains("\n"+out, fmt.Sprintf("\n%s: %s\n", field, newest)) {
			t.Errorf("write %s: %s into Chart.yaml, and run make generate", field, newest)
		}
	}
}

// Without its features, the chart has no object that needs the Prometheus Operator.
func TestMonitoringIsOffByDefault(t *testing.T) {
	t.Parallel()
	for _, object := range decode(t, render(t)) {
		switch object.(type) {
		case *apps.Deployment, *core.Service, *core.ConfigMap:
		default:
			t.Errorf("unexpected %T", object)
		}
	}
}

func TestServiceMonitorTakesAdditionalLabels(t *testing.T) {
	t.Parallel()
	objects := decode(t, render(t, "--set=serviceMonitor.enabled=true,serviceMonitor.additionalLabels.team=a"))
	requireSelected(t, map[string]string{"release": "kube-prometheus-stack", "team": "a"},
		find[*monitoring.ServiceMonitor](t, objects).Labels)
}

// Helm replaces a list as a whole, so your own targets lack the default label.
func TestNotesWarnOfATargetWithoutDeployment(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]bool{
		"config.targets[0].name=db":                                                      true,
		"config.targets[0].name=db,config.targets[0].labels.deployment=a":                false,
		"config.targets[0].name=db,serviceMonitor.relabelings[0].targetLabel=deployment": false,
	} {
		out, problems, err := helm(t, "install", "a", chart, "--dry-run=client", "--set=serviceMonitor.enabled=true,"+values)
		if got := strings.Contains(out, "target db has no label deployment"); err != nil || got != want {
			t.Errorf("%s: warning %v, want %v: %v\n%s", values, got, want, err, problems)
		}
	}
}

func TestNotesNameEachLockThatTheRulesIgnore(t *testing.T) {
	t.Parallel()
	values := write(t, `config: {targets: [{name: a, locks: [{name: mail/eu, key: "1"}, {key: "3"}, {election: reports},
  {name: background-leader/x, key: "2"}]}, {name: b, locks: [{name: mail, key: "1"}]}, {name: c}]}`)
	out, problems, err := helm(t, "install", "a", chart, "--dry-run=client", "--values="+values)
	if err != nil || strings.Count(out, "rules ignore") != 1 || !strings.Contains(out, `rules ignore the lock "mail".`) {
		t.Errorf("want one warning, about mail: %v\n%s%s", err, problems, out)
	}
}

func TestRulesCoverTheLocksOfEachExample(t *testing.T) {
	t.Parallel()
	examples(t, func(t *testing.T, values string) {
		out, problems, err := helm(t, "install", "a", chart, "--dry-run=client", "--values="+values)
		_, notes, hasNotes := strings.Cut(out, "\nNOTES:")
		if err != nil || !hasNotes || strings.Contains(notes, "rules ignore") {
			t.Errorf("%v\n%s%s", err, problems, notes)
		}
	})
}

func TestBadValuesAreRefused(t *testing.T) {
	t.Parallel()
	for flag, want := range map[string]string{
		"--set=replicaCount=2":                    "'replicaCount' not allowed",
		"--set=config.targets=null":               "at '/config'",
		"--set-json=config.targets=[]":            "at '/config/targets'",
		"--set=config.targets[0].dsn=postgres":    "at '/config/targets/0': missing property 'name'",
		"--set=config.targets[0].locks[0].key=7":  "at '/config/targets/0/locks/0/key': got number, want string",
		"--set=secrets=leader-exporter":           "at '/secrets'",
		"--set=secrets[0]=a/b":                    "at '/secrets/0'",
		"--set=history.size=big":                  "at '/history/size'",
		"--set=image=ghcr.io/other":               "at '/image'",
		"--set=image.repository=a.example:1/me:2": "has a tag or a digest",
		"--set=image.digest=latest":               "at '/image/digest'",
		"--set=image.pullPolicy=always":           "at '/image/pullPolicy'",
		"--set=image.repository=me:2@sha256":      "has a tag or a digest",
		"--set=namespaceOverride=My_Team":         "at '/namespaceOverride'",
		"--set=pod.securityContext.runAsUser=0":   "at '/pod'",
		"--set=serviceMonitor=true":               "at '/serviceMonitor'",
		"--set=prometheusRule.enabled=yes":        "at '/prometheusRule/enabled'",
		"--set-json=networkPolicy.from=[]":        "at '/networkPolicy/from'",
		"--set=dashboards.labels.folder.name=abc": "at '/dashboards/labels/folder'",
		"--set=podLabels.version=1":               "at '/podLabels/version'",
		"--set=extraEnvs[0].value=a":              "missing property 'name'",
		"--set=prometheusRule.interval=soon":      "at '/prometheusRule/interval'",
		"--set=prometheusRule.interval=0s":        "0s is not a duration between 1ms and 1h",
		"--set=prometheusRule.scrapeInterval=3m":  "3m is not a duration between 1ms and 2m",
		"--set=prometheusRule.file=rules.yaml":    `below "file: |"`,
		"--set=prometheusRule.runbookUrl=wiki":    "at '/prometheusRule/runbookUrl'",

		`--set-json=serviceMonitor={"enabled":true,"interval":"5s","scrapeTimeout":"10s"}`: "10s is longer than",

		"--set=prometheusRule.additionalRuleLabels.deployment=a": "need their own label deployment",
		"--set=prometheusRule.additionalRuleLabels.my-team=a":    "my-team",

		`--set-json=config.targets=[{"name":"a","labels":{"version":1.10}}]`:          "version': got number, want string",
		`--set-json=config.targets=[{"name":"a","dsn":"postgres://u:secret@db/app"}]`: "dsn of a contains a password",
		`--set-json=config.targets=[{"name":"a","dsn":"host=db password=secret"}]`:    "dsn of a contains a password",

		`--set-json=config.targets=[{"name":"a","dsn":"postgres://u:${PASSWORD}@db/app"}]`: "set PGPASSWORD in extraEnvs",
		`--set-json=config.targets=[{"name":"a","dsn":"host=db password=${PASSWORD}"}]`:    "set PGPASSWORD in extraEnvs",
	} {
		_, problems, err := helm(t, "template", chart, "--set=prometheusRule.enabled=true", flag)
		if err == nil || !strings.Contains(problems, want) || strings.Contains(problems, "secret@") ||
			strings.Contains(problems, "=secret") {
			t.Errorf("%s: %v; want %q\n%s", flag, err, want, problems)
		}
	}
}

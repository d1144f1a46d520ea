package chart_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/validate/content"
)

// kustomize returns the manifests that Kustomize makes of the chart with allObjects.
func kustomize(t *testing.T, kustomization string) string {
	t.Helper()
	folder := t.TempDir()
	copyChart(t, folder)
	writeIn(t, folder, "all.yaml", allObjects)
	writeIn(t, folder, "kustomization.yaml", kustomization+"    additionalValuesFiles: [all.yaml]\n")
	command := "--helm-command=" + installed(t, "bin/helm")
	out, problems, err := client(t, "kustomize", "build", "--enable-helm", command, folder)
	if err != nil {
		t.Fatalf("%v\n%s", err, problems)
	}
	return out
}

// Like Argo CD, kubectl copies each object into an annotation. That must have room for the dashboards.
func (c cluster) testKustomize(t *testing.T) {
	c = c.in(t, "kustomize")
	kustomization := strings.ReplaceAll(shown(t, "namespace:"), "monitoring", c.namespace)
	// The namespace stands only at the top, and kubectl has another one.
	file := write(t, kustomize(t, strings.Replace(kustomization, "    namespace: "+c.namespace+"\n", "", 1)))
	if _, problems, err := client(t, "kubectl", "apply", "--filename="+file, "--kubeconfig="+c.kubeconfig); err != nil {
		t.Fatalf("%v\n%s", err, problems)
	}
	objects := c.installed(t)
	requireConnected(t, objects, 1)
	c.requireAdmitted(t, objects)
}

func TestKustomizeGivesEachObjectANamespace(t *testing.T) {
	t.Parallel()
	objects := decode(t, kustomize(t, shown(t, "namespace:")))
	requireConnected(t, objects, 1)
	for _, object := range objects {
		if m := metadata(object); m.GetNamespace() != "monitoring" {
			t.Errorf("%T %s has the namespace %q", object, m.GetName(), m.GetNamespace())
		}
	}
}

// The operator's definitions add an action to a relabeling that has none, and Argo CD would report that as a change.
func TestRelabelingsNameTheirAction(t *testing.T) {
	t.Parallel()
	monitor := find[*monitoring.PodMonitor](t, decode(t, read(t, manifests+"replicas.podmonitor.yaml")))
	steps := monitor.Spec.PodMetricsEndpoints[0].RelabelConfigs
	if len(steps) == 0 || slices.ContainsFunc(steps, func(s monitoring.RelabelConfig) bool { return s.Action == "" }) {
		t.Errorf("the PodMonitor has the relabelings %+v, want an action in each", steps)
	}
}

// substituted returns the first line that Flux would change: one with a variable in braces, or with its escape.
func substituted(text string) string { return regexp.MustCompile(`.*\$[{$].*`).FindString(text) }

func TestFluxLeavesValuesAlone(t *testing.T) {
	t.Parallel()
	check := func(t *testing.T, values string) {
		if found := substituted(regexp.MustCompile(`#.*`).ReplaceAllString(read(t, values), "")); found != "" {
			t.Errorf("in a HelmRelease, Flux would change %s", found)
		}
	}
	examples(t, check)
	check(t, chart+"/values.yaml")
}

func TestFluxLeavesManifestsAlone(t *testing.T) {
	t.Parallel()
	objects := decode(t, render(t, "--values="+write(t, allObjects)))
	for _, name := range []string{"leader-exporter", "prometheus-operator", "replicas", "replicas.podmonitor"} {
		content := regexp.MustCompile(`\A(#.*\n)*---\n`).ReplaceAllString(read(t, manifests+name+".yaml"), "")
		objects = append(objects, decode(t, content)...)
	}
	for _, object := range objects {
		found, m := substituted(encode(t, object)), metadata(object)
		if found != "" && m.GetAnnotations()["kustomize.toolkit.fluxcd.io/substitute"] != "disabled" {
			t.Errorf("in %T %s, Flux would change %.100s", object, m.GetName(), found)
		}
	}
}

// Values without $(POD_NAMESPACE) can rely on Flux to fill in the rendered file.
func TestFluxStillSubstitutesInAFileOfYourOwn(t *testing.T) {
	t.Parallel()
	values := `config: {targets: [{name: a, dsn: "host=${host}", labels: {deployment: "$${POD_NAMESPACE}/api"}}]}`
	file := find[*core.ConfigMap](t, decode(t, render(t, "--values="+write(t, values))))
	if len(file.Annotations) > 0 {
		t.Errorf("the exporter's file has the annotations %v", file.Annotations)
	}
}

// Flux turns $$ into $ before Helm sees the values.
func TestValuesForFluxReachTheExporter(t *testing.T) {
	t.Parallel()
	values := strings.TrimPrefix(strings.ReplaceAll(shown(t, "values:"), "$$", "$"), "values:")
	objects := decode(t, render(t, "--values="+write(t, values)))
	file, exporter := configuration(objects), find[*apps.Deployment](t, objects).Spec.Template.Spec.Containers[0]
	if !strings.Contains(file, "dsn: ${DATABASE_URL}\n") || !strings.Contains(file, "deployment: ${POD_NAMESPACE}/api\n") {
		t.Errorf("the exporter's file is\n%s", file)
	}
	if from := exporter.EnvFrom; len(from) != 1 || from[0].SecretRef.Name != "database" {
		t.Errorf("the variables come from %v", from)
	}
}

// Flux appends the revision of a Git repository to the chart's version.
func TestNewRevisionGivesValidLabelsAndTheSamePod(t *testing.T) {
	t.Parallel()
	folder := copyChart(t, t.TempDir())
	version := regexp.MustCompile(`(?m)^version: .*`)
	writeIn(t, folder, "Chart.yaml", version.ReplaceAllString(read(t, chart+"/Chart.yaml"), "$0+0123456789ab.1"))
	after := find[*apps.Deployment](t, template(t, "a", folder))
	if diff := cmp.Diff(find[*apps.Deployment](t, template(t, "a", chart)).Spec, after.Spec); diff != "" {
		t.Errorf("the pod restarts:\n%s", diff)
	}
	label := after.Labels["helm.sh/chart"]
	if !strings.HasSuffix(label, "_0123456789ab.1") || len(content.IsLabelValue(label)) > 0 {
		t.Errorf("the label helm.sh/chart is %q", label)
	}
}

func TestArgoCDAndFluxKeepTheClaim(t *testing.T) {
	t.Parallel()
	annotations := find[*core.PersistentVolumeClaim](t, decode(t, render(t, "--set=history.size=1Gi"))).Annotations
	options := strings.Split(annotations["argocd.argoproj.io/sync-options"], ",")
	if !slices.Contains(options, "Prune=false") || !slices.Contains(options, "Delete=false") ||
		annotations["kustomize.toolkit.fluxcd.io/prune"] != "disabled" {
		t.Errorf("the claim has the annotations %v", annotations)
	}
}

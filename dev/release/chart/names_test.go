package chart_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation"
)

// features are the values that add an object in each release of the chart.
const features = `history: {size: 1Gi}, serviceMonitor: {enabled: true}, networkPolicy: {enabled: true},
  prometheusRule: {enabled: true}, dashboards: {enabled: true}`

// allObjects are the values with which the chart makes each of its ten objects.
const allObjects = "{" + features + ", serviceAccount: {create: true}}"

// longRelease has as many characters as Helm allows.
const longRelease = "a-release-with-the-longest-name-that-helm-will-accept"

func metadata(object runtime.Object) meta.Object {
	return object.(meta.ObjectMetaAccessor).GetObjectMeta()
}

// identities returns the selector of each object whose name Kubernetes accepts, by its type and name.
func identities(objects []runtime.Object) map[string]map[string]string {
	all := map[string]map[string]string{}
	for _, object := range objects {
		var selector map[string]string
		name, problems := metadata(object).GetName(), validation.IsDNS1123Subdomain
		switch object := object.(type) {
		case *core.Service:
			selector, problems = object.Spec.Selector, validation.IsDNS1035Label
		case *apps.Deployment:
			selector = object.Spec.Selector.MatchLabels
		case *monitoring.ServiceMonitor:
			selector = object.Spec.Selector.MatchLabels
		case *networking.NetworkPolicy:
			selector = object.Spec.PodSelector.MatchLabels
		}
		if len(problems(name)) == 0 {
			all[fmt.Sprintf("%T %s", object, name)] = selector
		}
	}
	return all
}

// Under another name, the claim would be a new one. And Kubernetes refuses to change the selector of a Deployment.
func TestValidNamesAndSelectorsStay(t *testing.T) {
	t.Parallel()
	for release, alias := range map[string]string{
		"leader-exporter": "", "1st.shop": "", longRelease: "",
		"my-locks":            "locks",
		"b" + longRelease[1:]: "exporter-of-orders", "c" + longRelease[1:]: "exporter-Of_Orders",
	} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			objects := func(source string) []runtime.Object {
				if alias != "" {
					return template(t, release, parent(t, source, "{"+features+"}", alias))
				}
				return template(t, release, source, "--values="+write(t, "{"+features+"}"))
			}
			now := identities(objects(chart))
			if len(now) != 9 {
				t.Errorf("%d valid names, want 9: %v", len(now), now)
			}
			for _, source := range []string{earlierChart, "testdata/5bc919b/leader-exporter-0.1.0.tgz"} {
				before := identities(objects(source))
				if len(before) < 8 {
					t.Errorf("%s has only %v", source, before)
				}
				for object, want := range before {
					if got, ok := now[object]; !ok || !cmp.Equal(got, want) {
						t.Errorf("%s has %s with the selector %v; now there are %v", source, object, want, now)
					}
				}
			}
		})
	}
}

func TestOverridesNameAllObjects(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]struct{ name, label, namespace string }{
		"nameOverride=locks":                        {"shop-locks", "locks", "default"},
		"fullnameOverride=mine,namespaceOverride=b": {"mine", "leader-exporter", "b"},
	} {
		objects := template(t, "shop", chart, "--values="+write(t, allObjects), "--set="+values)
		requireConnected(t, objects, 1)
		for _, object := range objects {
			m := metadata(object)
			if !slices.Contains([]string{want.name, want.name + "-fleet", want.name + "-deployment"}, m.GetName()) ||
				m.GetLabels()["app.kubernetes.io/name"] != want.label || m.GetNamespace() != want.namespace {
				t.Errorf("%s: %T %s/%s has the labels %v", values, object, m.GetNamespace(), m.GetName(), m.GetLabels())
			}
		}
	}
}

func TestNotesNameTheObjects(t *testing.T) {
	t.Parallel()
	const values = "--set=namespaceOverride=b,nameOverride=locks"
	service := find[*core.Service](t, template(t, "1st", chart, values)).Name
	out, problems, err := helm(t, "install", "1st", chart, "--dry-run=client", values)
	for _, want := range []string{
		"b rollout status deploy/1st-locks ", "b exec deploy/1st-locks ", "b port-forward service/" + service + " ",
		"b exec deploy/1st-locks -- /usr/bin/leader-exporter doctor ",
		// With the name of the Deployment, kubectl would show only the old pod, which is ready.
		"b logs --selector app.kubernetes.io/name=locks,app.kubernetes.io/instance=1st --prefix",
	} {
		if err != nil || !strings.Contains(out, want) {
			t.Errorf("want %q: %v\n%s%s", want, err, problems, out)
		}
	}
}

// requireConnected checks that the objects are those of this many exporters with allObjects. No two have the same name,
// each selector finds one exporter, and each pod names objects of its own.
func requireConnected(t *testing.T, objects []runtime.Object, exporters int) {
	t.Helper()
	if names := identities(objects); len(names) != 10*exporters {
		t.Errorf("%d valid and different names, want %d: %v", len(names), 10*exporters, names)
	}
	groups := map[string][]runtime.Object{}
	for _, object := range objects {
		label := metadata(object).GetLabels()["app.kubernetes.io/name"]
		groups[label] = append(groups[label], object)
	}
	if len(groups) != exporters {
		t.Fatalf("%d values of app.kubernetes.io/name, want %d", len(groups), exporters)
	}
	for _, group := range groups {
		pod, service := find[*apps.Deployment](t, group).Spec.Template, find[*core.Service](t, group)
		requireSelected(t, service.Spec.Selector, pod.Labels)
		requireSelected(t, find[*networking.NetworkPolicy](t, group).Spec.PodSelector.MatchLabels, pod.Labels)
		requireSelected(t, find[*monitoring.ServiceMonitor](t, group).Spec.Selector.MatchLabels, service.Labels)
		names := identities(group)
		for _, used := range []string{
			"*v1.ServiceAccount " + pod.Spec.ServiceAccountName, "*v1.ConfigMap " + pod.Spec.Volumes[0].ConfigMap.Name,
			"*v1.PersistentVolumeClaim " + pod.Spec.Volumes[2].PersistentVolumeClaim.ClaimName,
		} {
			if _, ok := names[used]; !ok {
				t.Errorf("the pod uses %s, but there are %v", used, names)
			}
		}
	}
}

func TestCommonLabelsReachAllObjects(t *testing.T) {
	t.Parallel()
	objects := decode(t, render(t, "--values="+write(t, allObjects), "--values="+write(t, `
commonLabels: {team: "{{ .Release.Namespace }}", release: mine, app.kubernetes.io/instance: other}
prometheusRule: {labels: {release: own}}`)))
	requireConnected(t, objects, 1)
	want := map[string]string{"team": "monitoring", "release": "mine", "app.kubernetes.io/instance": "leader-exporter"}
	requireSelected(t, want, find[*apps.Deployment](t, objects).Spec.Template.Labels)
	for _, object := range objects {
		want["release"] = "mine"
		if _, ok := object.(*monitoring.PrometheusRule); ok {
			want["release"] = "own"
		}
		requireSelected(t, want, metadata(object).GetLabels())
	}
}

func TestCommonAnnotationsReachAllObjects(t *testing.T) {
	t.Parallel()
	objects := decode(t, render(t, "--values="+write(t, allObjects), "--values="+write(t, `
commonAnnotations: {owner: "{{ .Release.Namespace }}", empty: "", number: "1", helm.sh/resource-policy: other}`)))
	requireConnected(t, objects, 1)
	for _, object := range objects {
		want := map[string]string{"owner": "monitoring", "empty": "", "number": "1", "helm.sh/resource-policy": "other"}
		if _, ok := object.(*core.PersistentVolumeClaim); ok {
			want["helm.sh/resource-policy"] = "keep"
		}
		requireSelected(t, want, metadata(object).GetAnnotations())
	}
}

package chart_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
)

func TestValuesReachThePod(t *testing.T) {
	t.Parallel()
	objects := decode(t, render(t, "--values="+deploy+"/helm/examples/database-proxy.yaml",
		"--values="+deploy+"/helm/examples/openshift.yaml", "--values="+write(t, `
podLabels: {app.kubernetes.io/name: other}
extraEnvs: [{name: POD_NAMESPACE, value: mine}]
extraContainers: [{name: logs}]
automountServiceAccountToken: true
image: {pullPolicy: Always}
podSecurityContext: {fsGroup: null}
nodeSelector: {pool: new}
pod: {nodeSelector: {pool: old}, priorityClassName: high}`)))
	template, account := find[*apps.Deployment](t, objects).Spec.Template, find[*core.ServiceAccount](t, objects)
	pod, exporter := template.Spec, template.Spec.Containers[0]
	for name, pair := range map[string][2]any{
		"label":            {template.Labels["database-client"], "true"},
		"selected label":   {template.Labels["app.kubernetes.io/name"], "leader-exporter"},
		"annotation":       {template.Annotations["linkerd.io/inject"], "disabled"},
		"account":          {pod.ServiceAccountName, account.Name},
		"its annotations":  {len(account.Annotations), 1},
		"its token":        {*pod.AutomountServiceAccountToken, true},
		"containers":       {pod.InitContainers[0].Name + " " + pod.Containers[1].Name, "proxy logs"},
		"volume":           {pod.Volumes[2].Name + " " + exporter.VolumeMounts[2].MountPath, "sockets /sockets"},
		"environment":      {exporter.Env[1:], []core.EnvVar{{Name: "POD_NAMESPACE", Value: "mine"}}},
		"pull policy":      {exporter.ImagePullPolicy, core.PullAlways},
		"scheduling":       {pod.NodeSelector["pool"] + " " + pod.PriorityClassName, "new high"},
		"security context": {encode(t, pod.SecurityContext), "runAsNonRoot: true\nseccompProfile:\n  type: RuntimeDefault\n"},
	} {
		if diff := cmp.Diff(pair[1], pair[0]); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// Values that get the label deployment from elsewhere, or do without it, keep their series.
func TestDefaultLabelGivesWay(t *testing.T) {
	t.Parallel()
	for _, values := range []string{
		`serviceMonitor: {enabled: true, endpoint: {relabelings: [{targetLabel: deployment, replacement: api}]}}`,
		`serviceMonitor: {enabled: true, relabelings: [{targetLabel: deployment, replacement: api}]}`,
		`config: {targets: [{name: mine, dsn: host=/run/postgresql}]}`,
	} {
		if file := configuration(decode(t, render(t, "--values="+write(t, values)))); strings.Contains(file, "deployment") {
			t.Errorf("%s gives\n%s", values, file)
		}
	}
}

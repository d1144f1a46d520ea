package chart_test

import (
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// Only a native sidecar starts before the exporter and stops after it.
func TestSidecarsOfTheExamplesAreNative(t *testing.T) {
	t.Parallel()
	examples(t, func(t *testing.T, values string) {
		pod := find[*apps.Deployment](t, decode(t, render(t, "--values="+values))).Spec.Template.Spec
		for _, sidecar := range pod.Containers[1:] {
			t.Errorf("%s is an ordinary container", sidecar.Name)
		}
		for _, sidecar := range pod.InitContainers {
			if policy := sidecar.RestartPolicy; policy == nil || *policy != core.ContainerRestartPolicyAlways {
				t.Errorf("the exporter would wait until %s exits", sidecar.Name)
			}
		}
	})
}

// The sidecar's probe fails for as long as the exporter could not start.
func TestProbeWaitsForTheToken(t *testing.T) {
	t.Parallel()
	program := buildExporter(t)
	objects := decode(t, render(t, "--values="+deploy+"/helm/examples/token-sidecar.yaml"))
	c := newContainer(t, objects, map[string]map[string]string{"leader-exporter": {"dsn": pgtest.Database(t).DSN}})
	sidecar := find[*apps.Deployment](t, objects).Spec.Template.Spec.InitContainers[0]
	probe := sidecar.StartupProbe.Exec.Command
	for i := range probe {
		probe[i] = c.paths.Replace(probe[i])
	}

	token := c.paths.Replace(sidecar.VolumeMounts[0].MountPath + "/password")
	out, err := c.command(t, program, "--config.check").CombinedOutput()
	if err == nil || !strings.Contains(string(out), token) {
		t.Errorf("the exporter does not miss %s: %v\n%s", token, err, out)
	}
	if exec.Command(probe[0], probe[1:]...).Run() == nil {
		t.Error("the probe passes without a token")
	}

	if err := os.WriteFile(token, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := exec.Command(probe[0], probe[1:]...).Run(); err != nil {
		t.Errorf("the probe fails with a token: %v", err)
	}

	c.start(t, program)
	c.await(t, http.DefaultClient, "http://"+c.address+"/metrics", `leader_lock_up{.*} 1\n`)
}

// Both probes pass without the database, so Kubernetes does not restart an exporter whose proxy is late.
func TestExporterWaitsForItsProxy(t *testing.T) {
	t.Parallel()
	dsn, startProxy := pgtest.Database(t).LateSocket(t)
	objects := decode(t, render(t, "--values="+deploy+"/helm/examples/database-proxy.yaml"))
	c := newContainer(t, objects, map[string]map[string]string{"leader-exporter": {"dsn": dsn}})

	c.start(t, buildExporter(t))
	c.await(t, http.DefaultClient, "http://"+c.address+"/metrics", `failures_total{.*reason="connect".*} [1-9]`)
	c.awaitProbes(t)

	startProxy()
	c.await(t, http.DefaultClient, "http://"+c.address+"/metrics", `leader_lock_up{.*} 1\n`)
}

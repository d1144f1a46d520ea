package chart_test

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
	"github.com/plexsphere/leader-exporter/internal/testing/rig"
	"github.com/plexsphere/leader-exporter/internal/testing/selfsigned"
)

const patience = 30 * time.Second

// The exporter starts as the Deployment says, and reads the locks of a real database. The probes succeed,
// also with TLS and a password.
func TestExporterStartsAsTheChartSays(t *testing.T) {
	t.Parallel()
	program := buildExporter(t)
	cert, key, err := selfsigned.Certificate()
	if err != nil {
		t.Fatal(err)
	}
	dsn := pgtest.Database(t).DSN
	secrets := map[string]map[string]string{
		"leader-exporter": {"dsn": dsn},
		"databases":       {"prod-eu": dsn},
		"tokens":          {"password": "secret"},
		"billing-db":      {"password": "secret", "ca.crt": string(cert)},
		"leader-exporter-web": {
			"tls.crt": string(cert), "tls.key": string(key),
			"web.yml": "tls_server_config: {cert_file: tls.crt, key_file: tls.key}\n" +
				"basic_auth_users: {prometheus: $2a$04$RlG6xK1Uyq39jwdwqLCil.PFbKf.lboGrghaULb0jE1j.c1MASu9a}\n",
		},
	}
	examples(t, func(t *testing.T, values string) {
		c := newContainer(t, decode(t, render(t, "--values="+values)), secrets)
		if out, err := c.command(t, program, "--config.check").CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		c.start(t, program)
		c.awaitProbes(t)
		if c.volume != "" {
			if files, err := os.ReadDir(c.volume); len(files) == 0 {
				t.Errorf("no history on the volume: %v", err)
			}
		}
		if !strings.Contains(strings.Join(c.spec.Args, " "), "--web.config.file") {
			c.await(t, http.DefaultClient, "http://"+c.address+"/metrics", `leader_lock_up{.*} 1\n`)
			return
		}
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(cert)
		client := &http.Client{Transport: &http.Transport{
			TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
		}}
		c.await(t, client, "https://"+c.address+"/metrics", "^401")
		c.await(t, client, "https://prometheus:open%20sesame@"+c.address+"/metrics", `leader_lock_up{.*} 1\n`)
	})
}

// The chart refuses a password in a dsn. Both ways that it offers for a variable log in.
func TestPasswordCanComeFromAVariable(t *testing.T) {
	t.Parallel()
	program := buildExporter(t)
	server := pgtest.Cluster(t, pgserver.Options{HBA: []string{
		"local all all trust", "host all postgres all trust", "host all watcher all scram-sha-256",
	}})
	if err := server.Exec(t.Context(), "postgres", "CREATE ROLE watcher LOGIN PASSWORD 'sesame'"); err != nil {
		t.Fatal(err)
	}
	as := func(user string) string { return strings.Replace(server.DSN("postgres"), "postgres@", user+"@", 1) }
	secrets := map[string]map[string]string{"database": {"PGPASSWORD": "sesame", "DATABASE_URL": as("watcher:sesame")}}
	for variable, dsn := range map[string]string{"PGPASSWORD": as("watcher"), "DATABASE_URL": "${DATABASE_URL}"} {
		t.Run(variable, func(t *testing.T) {
			values := write(t, fmt.Sprintf(`
secrets: []
extraEnvs: [{name: %[1]s, valueFrom: {secretKeyRef: {name: database, key: %[1]s}}}]
config: {targets: [{name: default, dsn: %[2]q}]}`, variable, dsn))
			c := newContainer(t, decode(t, render(t, "--values="+values)), secrets)
			c.start(t, program)
			c.await(t, http.DefaultClient, "http://"+c.address+"/metrics", `leader_lock_up{.*} 1\n`)
		})
	}
}

func buildExporter(t *testing.T) string {
	t.Helper()
	return filepath.Join(rig.Commands(t), "leader-exporter")
}

// container runs a container of a Deployment as a process, with its volumes as folders.
type container struct {
	spec            core.Container
	volume          string            // the folder of the persistent volume, if there is one
	paths           *strings.Replacer // from the paths and ports of the container to those of this machine
	address, probes string
}

func newContainer(t *testing.T, objects []runtime.Object, secrets map[string]map[string]string) *container {
	t.Helper()
	deployment := find[*apps.Deployment](t, objects)
	pod, probes := deployment.Spec.Template.Spec, freeAddress(t)
	c := &container{spec: pod.Containers[0], address: freeAddress(t), probes: "http://" + probes}
	for i, variable := range c.spec.Env {
		switch from := variable.ValueFrom; {
		case from == nil:
		case from.SecretKeyRef != nil:
			c.spec.Env[i].Value = secrets[from.SecretKeyRef.Name][from.SecretKeyRef.Key]
		case from.FieldRef.FieldPath == "metadata.namespace":
			c.spec.Env[i].Value = cmp.Or(deployment.Namespace, "default")
		}
	}
	root := t.TempDir()
	replacements := []string{"billing-db.prod.svc", root} // a folder without a socket
	for _, port := range c.spec.Ports {
		if port.Name == c.spec.LivenessProbe.HTTPGet.Port.StrVal {
			replacements = append(replacements, fmt.Sprintf(":%d", port.ContainerPort), probes)
		}
	}
	for _, mount := range c.spec.VolumeMounts {
		replacements = append(replacements, mount.MountPath+"/", filepath.Join(root, mount.MountPath)+"/")
	}
	c.paths = strings.NewReplacer(replacements...)
	for _, mount := range c.spec.VolumeMounts {
		folder, files := filepath.Join(root, mount.MountPath), map[string]string{}
		for _, volume := range pod.Volumes {
			switch {
			case volume.Name != mount.Name:
			case volume.Secret != nil:
				files = secrets[volume.Secret.SecretName]
			case volume.EmptyDir != nil: // a sidecar writes these
				files = secrets[volume.Name]
			case volume.PersistentVolumeClaim != nil:
				c.volume = folder
			case volume.ConfigMap != nil:
				for _, object := range objects {
					if config, ok := object.(*core.ConfigMap); ok && config.Name == volume.ConfigMap.Name {
						files = config.Data
					}
				}
			}
		}
		if err := os.MkdirAll(folder, 0o755); err != nil {
			t.Fatal(err)
		}
		for name, content := range files {
			if err := os.WriteFile(filepath.Join(folder, name), []byte(c.paths.Replace(content)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	return c
}

// command returns the container's command with more arguments.
func (c *container) command(t *testing.T, program string, args ...string) *exec.Cmd {
	t.Helper()
	command := exec.Command(program)
	for _, arg := range c.spec.Args {
		command.Args = append(command.Args, c.paths.Replace(arg))
	}
	command.Args = append(command.Args, args...)
	for _, variable := range c.spec.Env {
		command.Env = append(command.Env, variable.Name+"="+c.paths.Replace(variable.Value))
	}
	return command
}

// start runs the container until the test ends.
func (c *container) start(t *testing.T, program string) {
	t.Helper()
	rig.Start(t, c.command(t, program, "--web.listen-address="+c.address))
}

// awaitProbes waits until the container is alive and ready.
func (c *container) awaitProbes(t *testing.T) {
	t.Helper()
	for _, probe := range []*core.Probe{c.spec.LivenessProbe, c.spec.ReadinessProbe} {
		c.await(t, http.DefaultClient, c.probes+probe.HTTPGet.Path, "leader-exporter is")
	}
}

// await waits for a response that matches the pattern. Errors begin with their status.
func (c *container) await(t *testing.T, client *http.Client, url, pattern string) {
	t.Helper()
	pgtest.Eventually(t, patience, url+" returns "+pattern, func() (bool, string) {
		response, err := client.Get(url)
		if err != nil {
			return false, err.Error()
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err != nil {
			return false, err.Error()
		}
		if response.StatusCode != http.StatusOK {
			body = fmt.Append(nil, response.Status)
		}
		return regexp.MustCompile(pattern).Match(body), string(body)
	})
}

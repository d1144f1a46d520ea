package chart_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

const (
	valuesFile = "leader-exporter-values.yaml" // in the reader's home
	ownImage   = "registry.example.com:5000/leader-exporter"
)

// A reader follows the manual from its first block. No later Helm command may lose what an earlier step has set.
func (c cluster) testValuesFile(t *testing.T) {
	r := c.newReader(t, "values-file")
	r.mustPaste(t, installBlock(t))
	r.edit(t, func(values string) string { return values + alertValues(t) })
	r.edit(t, func(values string) string { return addTarget(t, values) })
	r.edit(t, func(values string) string { return strings.Replace(values, "tag: 0.0.0", "tag: 0.0.1", 1) })

	for _, block := range manual.Blocks(t, "sh", "helm upgrade") {
		r.mustPaste(t, block)
		objects := r.get(t, "deployments,configmaps,servicemonitors,prometheusrules")
		find[*monitoring.ServiceMonitor](t, objects)
		find[*monitoring.PrometheusRule](t, objects)

		image := find[*apps.Deployment](t, objects).Spec.Template.Spec.Containers[0].Image
		if config := configuration(objects); image != ownImage+":0.0.1" || strings.Count(config, "dsn_file") != 2 {
			t.Fatalf("after\n%s\nthe image is %s, and the configuration\n%s", block, image, config)
		}
	}

	r.requireNoSecondInstall(t, installBlock(t))
}

// A reader whose server has its own CA notices that only after the installation.
func (c cluster) testCorrectedSecret(t *testing.T) {
	_, page := manual.Page(t, "To correct the Secret")
	code := func(start string) string {
		return strings.Trim(regexp.MustCompile("`"+start+".*?`").FindString(page), "`")
	}

	r := c.newReader(t, "corrected-secret")
	r.mustPaste(t, installBlock(t))
	writeIn(t, r.home, "ca.crt", "certificate")

	first, _, _ := strings.Cut(installBlock(t), "' &&")
	r.mustPaste(t, "cd && "+first+code("&sslrootcert")+"' "+code("--from-file")+" "+code("--dry-run"))

	files := map[string]string{}
	secret := find[*core.Secret](t, decode(t, r.run(t, "kubectl", "get", "secret", "leader-exporter", "--output=yaml")))
	for key, content := range secret.Data {
		files[key] = string(content)
	}

	container := newContainer(t, r.get(t, "deployments,configmaps"), map[string]map[string]string{secret.Name: files})
	_, path, _ := strings.Cut(files["dsn"], "&sslrootcert=")
	if got := read(t, container.paths.Replace(path)); got != "certificate" {
		t.Errorf("the pod's file %s has %q", path, got)
	}
}

func (c cluster) testReadme(t *testing.T) {
	fill := strings.NewReplacer("CHART", "deploy/helm/leader-exporter", "YOUR-IMAGE", ownImage, "YOUR-TAG", "1.10")
	page := fill.Replace(read(t, chart+"/README.md"))
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(page, -1)
	if len(blocks) != 2 {
		t.Fatalf("want a block that installs and one that upgrades: %q", blocks)
	}

	r := c.newReader(t, "readme")
	r.mustPaste(t, blocks[0][1])
	r.edit(t, func(values string) string { return values + alertValues(t) })
	r.mustPaste(t, blocks[1][1])

	objects := r.get(t, "deployments,prometheusrules")
	find[*monitoring.PrometheusRule](t, objects)
	if image := find[*apps.Deployment](t, objects).Spec.Template.Spec.Containers[0].Image; image != ownImage+":1.10" {
		t.Errorf("the image is %s", image)
	}

	r.requireNoSecondInstall(t, blocks[0][1])
}

// Whoever has passed values on the command line gets them all in one file, and an upgrade with it changes nothing.
func (c cluster) testValuesFromHelm(t *testing.T) {
	r := c.newReader(t, "values-from-helm")
	block := manual.Block(t, "sh", "helm get values")
	if _, err := r.paste(t, block); err == nil || r.hasFile() {
		t.Fatalf("without a release, want an error and no file: %v", err)
	}

	r.install(t, chart, "--set=image.repository="+ownImage+",image.tag=0.0.0,history.size=100Mi",
		"--values="+deploy+"/helm/examples/prometheus-operator.yaml",
		"--set-file=prometheusRule.file="+deploy+"/prometheus/background-leader.rules.yaml")
	before := r.run(t, "helm", "get", "manifest", "leader-exporter")

	r.mustPaste(t, block)
	r.mustPaste(t, manual.Blocks(t, "sh", "helm upgrade")[0])
	if diff := cmp.Diff(before, r.run(t, "helm", "get", "manifest", "leader-exporter")); diff != "" {
		t.Errorf("the upgrade has changed the objects (-before +after):\n%s", diff)
	}

	r.edit(t, func(string) string { return "# mine" })
	if _, err := r.paste(t, block); err == nil || read(t, r.file) != "# mine" {
		t.Errorf("a second time, want an error and the same file: %v", err)
	}
}

// The manual's command prints rules that fit into the values file.
func TestGeneratedRulesFitIntoTheValuesFile(t *testing.T) {
	t.Parallel()
	block := manual.Block(t, "sh", "--episode-threshold=1m | sed")
	command := exec.CommandContext(t.Context(), "sh", "-c", strings.Replace(block, "leader-exporter", buildExporter(t), 1))
	rules, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}

	values := func(text string) string { return "--values=" + write(t, alertValues(t)+text) }
	if render(t, values("  file: |\n"+string(rules))) == render(t, values("")) {
		t.Error("the chart ignores the pasted rules")
	}
}

// XFS refuses a file system below 300 MB.
func TestSuggestedVolumeFitsEachFileSystem(t *testing.T) {
	t.Parallel()
	objects := decode(t, render(t, "--values="+deploy+"/helm/examples/history.yaml"))
	if size := find[*core.PersistentVolumeClaim](t, objects).Spec.Resources.Requests.Storage(); size.Value() < 300<<20 {
		t.Errorf("the example claims only %s", size)
	}
}

func installBlock(t *testing.T) string {
	t.Helper()
	return manual.Block(t, "sh", "helm install")
}

// alertValues returns the values with which the manual turns the alerts on.
func alertValues(t *testing.T) string {
	t.Helper()
	return regexp.MustCompile(`(?m)^    `).ReplaceAllString(manual.Block(t, "yaml", "prometheusRule:"), "")
}

// reader pastes the manual's commands into a shell, with a home and a namespace of their own.
type reader struct {
	cluster

	home, file string
}

func (c cluster) newReader(t *testing.T, namespace string) reader {
	t.Helper()
	c = c.in(t, namespace)
	context := "user: test, namespace: " + namespace + "}"
	c.kubeconfig = write(t, strings.Replace(read(t, c.kubeconfig), "user: test}", context, 1))

	home := t.TempDir()
	return reader{c, home, filepath.Join(home, valuesFile)}
}

// paste runs a block. It only prints the command that pushes the image, and does not wait for a pod, because the
// cluster has neither a registry nor a node.
func (r reader) paste(t *testing.T, block string) (string, error) {
	t.Helper()
	block = strings.Replace(block, "\nmake image", "\necho make image", 1)
	block = regexp.MustCompile(`kubectl rollout status.*`).ReplaceAllString(block, "")

	command := exec.CommandContext(t.Context(), "sh", "-c", block)
	command.Dir = manual.Root(t)
	command.Env = []string{
		"HOME=" + r.home, "KUBECONFIG=" + r.kubeconfig, "IMAGE=" + ownImage,
		"PATH=" + installed(t, "bin") + ":" + os.Getenv("PATH"),
	}
	out, err := command.CombinedOutput()
	return string(out), err
}

func (r reader) mustPaste(t *testing.T, block string) {
	t.Helper()
	if out, err := r.paste(t, block); err != nil {
		t.Fatalf("%s: %v\n%s", block, err, out)
	}
}

func (r reader) edit(t *testing.T, change func(values string) string) {
	t.Helper()
	writeIn(t, r.home, valuesFile, change(read(t, r.file)))
}

func (r reader) hasFile() bool {
	_, err := os.Stat(r.file)
	return err == nil
}

// requireNoSecondInstall pastes the first block again: as the same reader, as a colleague, and without the Secret.
func (r reader) requireNoSecondInstall(t *testing.T, block string) {
	t.Helper()
	values, versions := read(t, r.file), r.versions(t)
	requireRefused := func(who string, other reader) {
		if out, err := other.paste(t, block); err == nil || strings.Contains(out, "image-push") {
			t.Errorf("%s: want an error before the push: %v\n%s", who, err, out)
		}
		if read(t, r.file) != values || r.versions(t) != versions {
			t.Fatalf("%s has changed the values file or an object", who)
		}
	}

	requireRefused("the same reader", r)

	home := t.TempDir()
	colleague := reader{r.cluster, home, filepath.Join(home, valuesFile)}
	requireRefused("a colleague", colleague)
	if colleague.hasFile() {
		t.Error("a colleague gets a values file, with which an upgrade would delete the alerts")
	}

	r.run(t, "kubectl", "delete", "secret", "leader-exporter")
	requireRefused("a reader without the Secret", r)
}

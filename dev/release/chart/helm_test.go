// Package chart_test tests the Helm chart and the Kubernetes manifests.
package chart_test

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

const (
	deploy    = "../../../deploy"
	chart     = deploy + "/helm/leader-exporter"
	manifests = deploy + "/kubernetes/"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

// programs returns the folder into which dev/tools/kubernetes.sh installs.
//
//nolint:gochecknoglobals // all tests share the installation
var programs = sync.OnceValues(func() (string, error) {
	command := exec.Command("../../tools/kubernetes.sh")
	command.Stderr = os.Stderr
	path, err := command.Output()
	return strings.TrimSpace(string(path)), err
})

func installed(tb testing.TB, name string) string {
	tb.Helper()
	folder, err := programs()
	if err != nil {
		tb.Fatal(err)
	}
	return filepath.Join(folder, name)
}

// client runs kubectl, helm or kustomize with an empty home and environment, so that it cannot
// reach a cluster of yours.
func client(tb testing.TB, program string, args ...string) (stdout, stderr string, err error) {
	tb.Helper()
	var out, problems bytes.Buffer
	command := exec.CommandContext(tb.Context(), installed(tb, "bin/"+program), args...)
	command.Env = []string{"HOME=" + tb.TempDir(), "GOGC=400"}
	command.Stdout, command.Stderr = &out, &problems
	err = command.Run()
	return out.String(), problems.String(), err
}

// helm runs Helm, and returns its output and its errors.
func helm(tb testing.TB, args ...string) (stdout, stderr string, err error) {
	tb.Helper()
	return client(tb, "helm", args...)
}

// write returns the path of a new file.
func write(tb testing.TB, content string) string {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), "file.yaml")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		tb.Fatal(err)
	}
	return path
}

func encode(tb testing.TB, value any) string {
	tb.Helper()
	content, err := yaml.Marshal(value)
	if err != nil {
		tb.Fatal(err)
	}
	return string(content)
}

// render returns the manifests of the chart.
func render(tb testing.TB, args ...string) string {
	tb.Helper()
	command := []string{"template", "leader-exporter", chart, "--namespace=monitoring"}
	out, problems, err := helm(tb, append(command, args...)...)
	if err != nil {
		tb.Fatalf("%v\n%s", err, problems)
	}
	return out
}

// template returns the objects of any chart and release.
func template(tb testing.TB, release, chart string, args ...string) []runtime.Object {
	tb.Helper()
	out, problems, err := helm(tb, append([]string{"template", release, chart}, args...)...)
	if err != nil {
		tb.Fatalf("%v\n%s", err, problems)
	}
	return decode(tb, out)
}

// copyChart copies the chart's folder to charts/leader-exporter in another folder, and returns the copy.
func copyChart(tb testing.TB, folder string) string {
	tb.Helper()
	target := filepath.Join(folder, "charts", "leader-exporter")
	if err := os.CopyFS(target, os.DirFS(chart)); err != nil {
		tb.Fatal(err)
	}
	return target
}

// writeIn writes a file into a folder.
func writeIn(tb testing.TB, folder, name, content string) {
	tb.Helper()
	path := filepath.Join(folder, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o600)); err != nil {
		tb.Fatal(err)
	}
}

func read(tb testing.TB, path string) string {
	tb.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	return string(content)
}

// shown returns the YAML in the manual that begins with this key.
func shown(tb testing.TB, key string) string {
	tb.Helper()
	_, page := manual.Page(tb, "```yaml\n"+key)
	_, rest, _ := strings.Cut(page, "```yaml\n"+key)
	block, _, _ := strings.Cut(rest, "```")
	return key + block
}

// examples runs the test for each example of values.
func examples(t *testing.T, test func(t *testing.T, values string)) {
	t.Helper()
	files, err := filepath.Glob(deploy + "/helm/examples/*.yaml")
	if err != nil || len(files) < 8 {
		t.Fatalf("%d examples, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".yaml"), func(t *testing.T) { test(t, file) })
	}
}

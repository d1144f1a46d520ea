// Package chart_test tests the Helm chart and the Kubernetes manifests.
package chart_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

const (
	deploy    = "../../deploy"
	chart     = deploy + "/helm/leader-exporter"
	manifests = deploy + "/kubernetes/"
)

func TestMain(m *testing.M) { pgtest.Main(m) }

// helmProgram returns the path of Helm, which go.mod pins.
//
//nolint:gochecknoglobals // asking Go for the path takes a second, so all tests share the answer
var helmProgram = sync.OnceValues(func() (string, error) {
	command := exec.Command("go", "tool", "-n", "helm")
	command.Stderr = os.Stderr // on a new machine, Go lists its downloads here
	path, err := command.Output()
	return strings.TrimSpace(string(path)), err
})

// helm runs Helm, and returns its output and its errors.
func helm(tb testing.TB, args ...string) (stdout, stderr string, err error) {
	tb.Helper()
	path, err := helmProgram()
	if err != nil {
		tb.Fatalf("%v\n%s", err, path)
	}
	var out, problems bytes.Buffer
	command := exec.CommandContext(tb.Context(), path, args...)
	command.Env = append(os.Environ(), "HELM_CACHE_HOME="+tb.TempDir())
	command.Stdout, command.Stderr = &out, &problems
	err = command.Run()
	return out.String(), problems.String(), err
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

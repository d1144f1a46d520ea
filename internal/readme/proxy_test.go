package readme

import (
	"archive/zip"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const module = "github.com/plexsphere/leader-exporter"

// A release must also install without a checkout. A replace directive in go.mod would prevent that, for example.
func TestExporterInstallsFromAModuleProxy(t *testing.T) {
	t.Parallel()
	const script = "go install " + module + `/cmd/leader-exporter@latest
		"$(go env GOPATH)/bin/leader-exporter" --version`
	version := shellIn(t, t.TempDir(), append(os.Environ(), moduleProxy(t)...), script)
	if !strings.Contains(version, "leader-exporter version 0.1.0 ") {
		t.Errorf("the installed exporter does not know its version:\n%s", version)
	}
}

// moduleProxy publishes this checkout as a release on a module proxy in a folder. It returns the environment in which
// the go command uses that proxy, and a module cache of its own.
func moduleProxy(t *testing.T) []string {
	t.Helper()
	const version = "v0.1.0"
	proxy := t.TempDir()
	folder := filepath.Join(proxy, module, "@v")
	if err := os.MkdirAll(folder, 0o755); err != nil {
		t.Fatal(err)
	}
	gomod, err := os.ReadFile(filepath.Join(root, "go.mod"))
	if err != nil {
		t.Fatal(err)
	}
	info, err := json.Marshal(map[string]any{"Version": version, "Time": time.Now().UTC()})
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{"list": []byte(version + "\n"), version + ".mod": gomod, version +
		".info": info} {
		if err := os.WriteFile(filepath.Join(folder, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	zipModule(t, filepath.Join(folder, version+".zip"), module+"@"+version+"/")

	downloaded := filepath.Join(goenv(t, "GOMODCACHE"), "cache", "download") // what this module needs is there already
	return []string{
		"GOPROXY=file://" + proxy + ",file://" + downloaded + "," + goenv(t, "GOPROXY"),
		"GONOSUMDB=" + module,
		"GOMODCACHE=" + t.TempDir(),
		"GOPATH=" + t.TempDir(),
		"GOFLAGS=-modcacherw -trimpath", // so that the test can delete the cache, and shares the builds of `make build`
		"CGO_ENABLED=0",
	}
}

// zipModule writes the files of the module, each with the prefix, as a module proxy serves them.
func zipModule(t *testing.T, path, prefix string) {
	t.Helper()
	file, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	archive := zip.NewWriter(file)
	for _, name := range sourceFiles(t) {
		content, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		entry, err := archive.Create(prefix + name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := entry.Write(content); err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
}

// sourceFiles returns the files of this module, as git knows them. Nested modules are not part of it.
func sourceFiles(t *testing.T) []string {
	t.Helper()
	var files, nested []string
	for _, name := range repositoryFiles(t) {
		if folder, isModule := strings.CutSuffix(name, "/go.mod"); isModule {
			nested = append(nested, folder+"/")
		}
	}
	for _, name := range repositoryFiles(t) {
		isNested := false
		for _, folder := range nested {
			isNested = isNested || strings.HasPrefix(name, folder)
		}
		if !isNested {
			files = append(files, name)
		}
	}
	return files
}

// repositoryFiles returns the paths of all files that git tracks or would add.
func repositoryFiles(t *testing.T) []string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "git", "ls-files", "--cached", "--others", "--exclude-standard",
		"--deduplicate")
	cmd.Dir = root
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("git ls-files: %v", err)
	}
	var files []string
	for line := range strings.Lines(string(out)) {
		name := strings.TrimSuffix(line, "\n")
		if _, err := os.Stat(filepath.Join(root, name)); err == nil { // else deleted, and not yet committed
			files = append(files, name)
		}
	}
	return files
}

func goenv(t *testing.T, name string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "env", name).Output()
	if err != nil {
		t.Fatalf("go env %s: %v", name, err)
	}
	return strings.TrimSpace(string(out))
}

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/testing/cleanenv"
)

func TestMain(m *testing.M) { cleanenv.Main(m) }

const exporter = "../../../cmd/leader-exporter"

func TestEachKindOfLinkedCodeHasItsLicence(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	if err := run(&out, exporter, ""); err != nil {
		t.Fatal(err)
	}

	const client = "github.com/prometheus/client_golang"
	for _, want := range []struct{ kind, path, text string }{
		{"a module", "github.com/jackc/pgx/v5", "Permission is hereby granted"},
		{"a module with a notice", client, "\nComment:\n "},
		{"a copy within a module", client + "/internal/github.com/golang/gddo", "License: BSD-3-Clause\n "},
		{"a module for Windows", "github.com/inconshreveable/mousetrap", "License: Apache-2.0"},
		{"the standard library", "std", "License: BSD-3-Clause\n "},
	} {
		_, paragraph, _ := strings.Cut(out.String(), "\nFiles: "+want.path+"/*\n")
		paragraph, _, _ = strings.Cut(paragraph, "\n\n")
		if !strings.Contains(paragraph, want.text) {
			t.Errorf("%s: the paragraph of %s lacks %q:\n%s", want.kind, want.path, want.text, paragraph)
		}
	}
}

// The program is small, because vendoring copies all that it imports. One of its modules has a second licence inside.
func TestVendoredModulesHaveTheSameLicences(t *testing.T) {
	t.Parallel()
	files := fstest.MapFS{
		"main.go": {Data: []byte(`package main; import _ "github.com/prometheus/client_golang/prometheus/promhttp"`)},
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		content, err := os.ReadFile("../../../" + name)
		if err != nil {
			t.Fatal(err)
		}
		files[name] = &fstest.MapFile{Data: content}
	}
	program := t.TempDir()
	if err := os.CopyFS(program, files); err != nil {
		t.Fatal(err)
	}

	var plain, vendored strings.Builder
	if err := run(&plain, program, ""); err != nil || !strings.Contains(plain.String(), "/golang/gddo/*\n") {
		t.Fatalf("without vendoring: %v\n%s", err, &plain)
	}
	if out, err := exec.Command("go", "-C", program, "mod", "vendor").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if err := run(&vendored, program, ""); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(plain.String(), vendored.String()); diff != "" {
		t.Errorf("the licences differ (-plain +vendored):\n%s", diff)
	}
}

// The licence of the outer package says nothing about a package within it.
func TestBundledPackageNeedsItsOwnLicence(t *testing.T) {
	t.Parallel()
	licence, err := os.ReadFile("../../../LICENSE")
	if err != nil {
		t.Fatal(err)
	}
	const outer, inner = "node_modules/@team/outer", "node_modules/@team/outer/node_modules/inner"
	sources := `["../src/module.ts", "../` + outer + `/src/index.ts", "../` + inner + `/license.js"]`
	folder := t.TempDir()
	if err := os.CopyFS(folder, fstest.MapFS{
		"dist/module.js.map":  {Data: []byte(`{"version": 3, "sources": ` + sources + `}`)},
		outer + "/license.md": {Data: licence},
		inner + "/license.js": {Data: licence},
	}); err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	err = run(&out, exporter, filepath.Join(folder, "dist", "module.js.map"))
	if want := inner + ": no known licence"; err == nil || err.Error() != want || out.Len() > 0 {
		t.Errorf("got %v and %d bytes, want only the error %q", err, out.Len(), want)
	}
}

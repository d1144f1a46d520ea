package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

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

package readme

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

// Each block of Go in the manual is part of a source file, so the compiler checks it. Other tests run whole programs.
func TestManualShowsOnlyCompiledGo(t *testing.T) {
	sources, shown := goSources(t), manual.Blocks(t, "go", "")
	if len(shown) == 0 {
		t.Fatal("the manual has no block of Go")
	}
	for _, block := range shown {
		inSource := slices.ContainsFunc(sources, func(source string) bool { return strings.Contains(source, block) })
		if !inSource && !strings.Contains(block, "package main\n") {
			t.Errorf("the manual shows what is in no source file:\n%s", block)
		}
	}
}

// goSources returns the content of each Go file of the project, without the copies in testdata.
func goSources(t *testing.T) (sources []string) {
	t.Helper()
	files := os.DirFS(manual.Root(t))
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "node_modules", "testdata"}, entry.Name()):
			return fs.SkipDir
		case entry.IsDir() || path.Ext(name) != ".go":
			return nil
		}
		source, err := fs.ReadFile(files, name)
		sources = append(sources, string(source))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return sources
}

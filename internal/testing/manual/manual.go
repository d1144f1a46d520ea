// Package manual finds text in the project's Markdown, so that a test does not depend on the page that has it.
package manual

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Root returns the folder of the repository.
func Root(tb testing.TB) string {
	tb.Helper()
	folder, err := os.Getwd()
	for ; err == nil && folder != filepath.Dir(folder); folder = filepath.Dir(folder) {
		if _, err := os.Stat(filepath.Join(folder, "mkdocs.yml")); err == nil {
			return folder
		}
	}
	tb.Fatalf("the working directory is not in the repository: %v", err)
	return ""
}

// Pages returns the text of each page by its path in the repository. It leaves out the runbooks and the decisions,
// whose addresses do not change.
func Pages(tb testing.TB) map[string]string {
	tb.Helper()
	root, pages := os.DirFS(Root(tb)), map[string]string{}
	for _, folder := range []string{"", "docs/", "docs/maintainers/", "examples/", "grafana-plugin/"} {
		names, _ := fs.Glob(root, folder+"*.md") // the pattern is valid
		for _, name := range names {
			text, err := fs.ReadFile(root, name)
			if err != nil {
				tb.Fatal(err)
			}
			pages[name] = string(text)
		}
	}
	return pages
}

// Page returns the path and the content of the only page that contains the text.
func Page(tb testing.TB, text string) (name, content string) {
	tb.Helper()
	pages := Pages(tb)
	maps.DeleteFunc(pages, func(_, content string) bool { return !strings.Contains(content, text) })
	names := slices.Sorted(maps.Keys(pages))
	if len(names) != 1 {
		tb.Fatalf("want one page with %q, but there are %q", text, names)
	}
	return names[0], pages[names[0]]
}

var fenced = regexp.MustCompile("(?s)```(\\w+)\n(.*?)```")

// Blocks returns the code blocks in that language that contain the text, from all pages. Equal ones count once.
func Blocks(tb testing.TB, language, text string) (found []string) {
	tb.Helper()
	pages := Pages(tb)
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		for _, match := range fenced.FindAllStringSubmatch(pages[name], -1) {
			if match[1] == language && strings.Contains(match[2], text) && !slices.Contains(found, match[2]) {
				found = append(found, match[2])
			}
		}
	}
	return found
}

// Block is [Blocks] for a text that only one block contains.
func Block(tb testing.TB, language, text string) string {
	tb.Helper()
	found := Blocks(tb, language, text)
	if len(found) != 1 {
		tb.Fatalf("want one block of %s with %q, but there are %q", language, text, found)
	}
	return found[0]
}

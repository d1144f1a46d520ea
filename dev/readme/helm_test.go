package readme

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/manual"
)

// Helm forgets each value that a command leaves out. So each command passes the same values file, and nothing else.
func TestHelmCommandsShareOneValuesFile(t *testing.T) {
	texts := manual.Pages(t)
	for _, pattern := range []string{
		"docs/runbooks/*.md", "deploy/helm/examples/*", "deploy/helm/*/*.md", "deploy/helm/*/values.yaml",
		"deploy/helm/*/templates/NOTES.txt",
	} {
		paths, _ := filepath.Glob(filepath.Join(manual.Root(t), pattern)) // the pattern is valid
		for _, path := range paths {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			texts[path] = string(text)
		}
	}

	command := regexp.MustCompile("helm (install|upgrade) [^`\n]*")
	whole := regexp.MustCompile(`^helm \w+ leader-exporter \S+ -f ~/leader-exporter-values\.yaml$`)
	edit := regexp.MustCompile("`upgrade`\\s+in\\s+place|--set\\b")

	count := 0
	for name, text := range texts {
		for _, found := range command.FindAllString(text, -1) {
			count++
			if !whole.MatchString(found) {
				t.Errorf("%s: want the one values file, and no other value: %s", name, found)
			}
		}
		if found := edit.FindString(text); found != "" && name != "CHANGELOG.md" {
			t.Errorf("%s: want the whole Helm command instead of %q", name, found)
		}
	}
	if count == 0 {
		t.Error("the manual has no Helm command")
	}
}

package readme

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The website's navigation leads to every page. Runbooks and decisions have pages that list them.
func TestNavigationOfTheWebsiteIsComplete(t *testing.T) {
	config, err := os.ReadFile(filepath.Join(root, "mkdocs.yml"))
	if err != nil {
		t.Fatal(err)
	}

	for document := range documents(t) {
		page, isPage := strings.CutPrefix(document, "docs/")
		if !isPage || strings.HasPrefix(page, "runbooks/") || strings.HasPrefix(page, "adr/0") {
			continue
		}

		entry := regexp.MustCompile(`(?m)^ +- (.*: )?` + regexp.QuoteMeta(page) + `$`)
		if !entry.Match(config) {
			t.Errorf("mkdocs.yml does not list %s", page)
		}
	}
}

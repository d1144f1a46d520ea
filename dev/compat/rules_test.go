//go:build long

package compat_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"
)

// recordedRule has the fields of a rule that the tests of doctor read.
type recordedRule struct {
	Alert, Expr string
	Labels      map[string]string
}

// pagingRules returns a rule file with only the rules that page, and without their texts.
func pagingRules(t *testing.T, path string) string {
	t.Helper()
	var file struct {
		Groups []struct{ Rules []recordedRule }
	}
	must(t, yaml.Unmarshal([]byte(read(t, path)), &file))

	file.Groups = file.Groups[:1]
	file.Groups[0].Rules = slices.DeleteFunc(file.Groups[0].Rules, func(r recordedRule) bool {
		return r.Labels["severity"] != "critical"
	})
	if len(file.Groups[0].Rules) == 0 {
		t.Fatalf("%s: no rule of the first group pages", path)
	}

	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	must(t, encoder.Encode(file))
	return text.String()
}

// retireRules replaces the rule file of a release by the rules that page, unless its successor has the same ones.
func retireRules(t *testing.T, release, successor string) {
	t.Helper()
	if paging := pagingRules(t, release+"/rules.yaml"); paging != pagingRules(t, successor+"/rules.yaml") {
		write(t, release+"/paging-rules.yaml", paging)
	}
	must(t, os.Remove(release+"/rules.yaml"))
}

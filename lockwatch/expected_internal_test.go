package lockwatch

import (
	"strings"
	"testing"
)

// In a pattern for application names, * matches any characters, and everything else stands for itself. A pattern
// also matches without the name of the replica, and if PostgreSQL has cut off the end of the name.
func TestPatternsMatchApplicationNamesAsAPersonReadsThem(t *testing.T) {
	pod := "/api-" + strings.Repeat("x", 45) + "-7d9f-x2x" // 59 bytes
	for _, c := range []struct {
		pattern       string
		expected, not []string
	}{
		{"api", []string{"api", "api/api-7d9f-x2x", "api/eu/1"}, []string{"", "API", "api-2", "my api", "psql", "rapi/api"}},
		{"api*", []string{"api", "api-2", "api/7/8", "api [eu]: 7"}, []string{"rapi", "psql/api", "ap"}},
		{"*", []string{"", "a/b", "a\nb"}, nil},
		{"*api", []string{"api", "my api", "eu/api", "api api", "eu/api/api-7d9f"}, []string{"api-2"}},
		{"eu/*/api", []string{"eu/1/api", "eu/1/2/api", "eu//api", "eu/1/api/api-7d9f"}, []string{"eu/api", "us/1/api"}},
		{"a*b*b*c", []string{"abbc", "a-b-b-b-c"}, []string{"abc", "abbcd", "bbc"}},
		{"api [eu]: ?", []string{"api [eu]: ?", "api [eu]: ?/api-7d9f"}, []string{"api x: 1", "api [eu]: 1"}},
		{`api\d.+`, []string{`api\d.+`}, []string{"api7"}},
		{"api-?", []string{"api-?"}, []string{"api-1"}},

		// 63 bytes
		{"shop-api", []string{"shop" + pod}, []string{"shed" + pod, "shop-api-" + pod[1:55]}},
		{"shop-*", []string{"shop" + pod, "shop-api-" + pod[1:55]}, []string{"shed" + pod}},
		{"shop-*-eu", []string{"shop-api-" + pod[1:55]}, []string{"shed-api-" + pod[1:55], "shop-api-" + pod[1:54]}},
		{"shop-api-" + pod[1:] + "-eu", []string{"shop-api-" + pod[1:55]}, nil},
	} {
		for _, name := range c.expected {
			if !isExpected(name, []string{"another", c.pattern}) {
				t.Errorf("%q does not match %q", c.pattern, name)
			}
		}
		for _, name := range c.not {
			if isExpected(name, []string{"another", c.pattern}) {
				t.Errorf("%q matches %q", c.pattern, name)
			}
		}
	}
}

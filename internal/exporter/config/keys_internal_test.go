package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/golden"
)

func TestDocumentationHasEachKeyRule(t *testing.T) {
	quote := func(list string) string { return "`" + strings.Join(strings.Fields(list), "`, `") + "`" }
	var table strings.Builder
	table.WriteString("| key | effect |\n|---|---|\n")
	for _, rule := range keyRules() {
		does := string(rule.effect)
		if rule.harmless != "" {
			does += ", except for the values " + quote(rule.harmless)
		}
		if rule.advice != "" {
			does += ": " + rule.advice
		}
		fmt.Fprintf(&table, "| %s | %s |\n", quote(rule.keys), does)
	}
	golden.RequireInManual(t, "keys", table.String())
}

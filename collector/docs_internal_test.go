package collector

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/golden"
)

func TestDocumentationHasEachMetric(t *testing.T) {
	var table strings.Builder
	table.WriteString("| metric | type | present | value |\n|---|---|---|---|\n")
	writeRows(&table, lockMetrics())
	writeRows(&table, targetMetrics())
	golden.RequireInManual(t, "metrics", table.String())
}

func writeRows[S any](table *strings.Builder, metrics []metric[S]) {
	for _, m := range metrics {
		help := m.help
		if len(m.labels) > 0 {
			help += " Labels: `" + strings.Join(m.labels, "`, `") + "`."
		}
		fmt.Fprintf(table, "| `%s` | %s | %s | %s |\n", m.name, m.kind, m.when, help)
	}
}

package jobs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/golden"
)

func TestDocumentationHasEachMetric(t *testing.T) {
	var table strings.Builder
	table.WriteString("| gauge | labels | value |\n|---|---|---|\n")
	for _, m := range metrics() {
		labels := strings.Join(append([]string{"target"}, m.labels...), "`, `")
		fmt.Fprintf(&table, "| `%s` | `%s` | %s |\n", m.name, labels, m.help)
	}
	golden.RequireInManual(t, "jobs", table.String())
}

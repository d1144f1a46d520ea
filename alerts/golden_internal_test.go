package alerts

import (
	"fmt"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/testing/golden"
)

func TestDocumentationListsAllAlerts(t *testing.T) {
	var table strings.Builder
	table.WriteString("| alert | severity | `for` | formula | window | reason |\n|---|---|---|---|---|---|\n")
	for _, a := range all(Params{}.withDefaults()) {
		row := fmt.Sprintf("| [%s](runbooks/%[1]s.md) | %s | %s | %#q | %#q | %s |\n",
			a.name, a.severity, a.wait.duration(Params{}.withDefaults()), a.wait, a.window, a.reason)
		table.WriteString(strings.ReplaceAll(row, "`` ", ""))
	}
	golden.RequireSection(t, "../../docs/alerts.md", "alerts", table.String())
}

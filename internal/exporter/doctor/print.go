package doctor

import (
	"bufio"
	"encoding/json"
	"io"
	"slices"

	"github.com/plexsphere/leader-exporter/internal/exporter/console"
)

// Print writes the reports as text, or as JSON if the format is "json". It escapes the text that servers have sent.
func Print(w io.Writer, format string, reports []Report) error {
	if format == "json" {
		return json.NewEncoder(console.Writer{Writer: w}).Encode(map[string][]Report{"elections": reports})
	}

	const answers = "Page for no leader: %s. Page for two leaders: %s.\n"
	out := bufio.NewWriter(w)
	isAlone := !slices.ContainsFunc(reports, func(r Report) bool { return r.deployment() != reports[0].deployment() })

	for _, r := range reports {
		if !isAlone && r.urgency() == 0 {
			console.Printf(out, "%s  "+answers, r.title(), r.NoLeader, r.TwoLeaders)
			continue
		}

		console.Printf(out, "%s\n", r.title())
		for _, f := range r.Findings {
			if isAlone || f.State != ok {
				console.Printf(out, "  %-11s  %-8s  %s\n", f.State, f.Step, f.Text)
			}
		}
		console.Printf(out, "  "+answers, r.NoLeader, r.TwoLeaders)
	}

	console.Printf(out, "\nNo test page was sent, so a wrong pager key would go unnoticed.\n")
	if !isAlone {
		console.Printf(out, "To see each step and the reason for each answer, pass --deployment.\n")
	}
	if reports[0].Failed() {
		console.Printf(out, "After a fix or a restart, give Prometheus two scrapes before you ask again.\n")
	}

	return out.Flush()
}

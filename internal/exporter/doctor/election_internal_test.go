package doctor

import (
	"slices"
	"testing"
)

// Exporters whose targets are down show a deployment, but no election.
func TestDeploymentWithoutAnElectionIsReportedOnce(t *testing.T) {
	s := healthy(t, shippedRules(t))
	s.pastExporters = slices.Concat(s.pastExporters,
		s.series(exporter+`deployment="test" instance="first"`, 0, 0),
		s.series(exporter+`deployment="test" instance="second"`, 0, 0))

	var got []string
	for _, report := range s.judge().Elections {
		got = append(got, string(report.Labels["deployment"]))
	}

	slices.Sort(got)
	if want := []string{"prod", "test"}; !slices.Equal(got, want) {
		t.Errorf("reports for %q, want %q", got, want)
	}
}

package dashboards_test

import (
	"testing"

	"github.com/plexsphere/leader-exporter/dev/dashboards"
	"github.com/plexsphere/leader-exporter/internal/testing/golden"
)

func TestShippedDashboardsAreUpToDate(t *testing.T) {
	files, err := dashboards.Files()
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range files {
		golden.Require(t, "../../../dashboards/"+name, string(content))
		// The chart has copies, because a link would break in a copy of its folder.
		golden.Require(t, "../../../deploy/helm/leader-exporter/files/"+name, string(content))
	}
}

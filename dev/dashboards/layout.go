package dashboards

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/common"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

// The UIDs are fixed, so that links and bookmarks keep working and a second import replaces the dashboard.
const (
	fleetUID      = "plexsphere-leader-fleet"
	deploymentUID = "plexsphere-leader-deployment"
)

// Files returns the dashboards as JSON by file name. The result is always the same. It is safe for concurrent use.
func Files() (map[string][]byte, error) {
	files := make(map[string][]byte)
	// undo HTML escaping, for people who read the files
	readable := strings.NewReplacer(`\u003c`, "<", `\u003e`, ">", `\u0026`, "&")
	for name, d := range map[string]*dashboard.DashboardBuilder{"fleet.json": fleet(), "deployment.json": deployment()} {
		built, err := d.Build()
		if err != nil {
			return nil, fmt.Errorf("dashboards: build %s: %w", name, err)
		}
		content, err := json.MarshalIndent(built, "", "  ")
		if err != nil {
			return nil, fmt.Errorf("dashboards: write %s: %w", name, err)
		}
		files[name] = []byte(readable.Replace(string(content)) + "\n")
	}
	return files, nil
}

// fleet returns the dashboard for all deployments. It shows whether each has a leader.
func fleet() *dashboard.DashboardBuilder {
	d := newDashboard(fleetUID, "Background leaders", "Who leads in each deployment, since when, and whether it works.").
		WithVariable(datasourceVariable()).WithVariable(deploymentsVariable()).WithVariable(lockVariable())
	return place(d, []row{
		{1, "All deployments", 4, []placed{{10, deploymentsPanel()}, {14, unhealthyPanel()}}},
		{4, "Each deployment", 12, []placed{{24, fleetPanel()}, {24, fleetEpisodesPanel()}}},
	})
}

// deployment returns the dashboard for one deployment. It shows who leads over time and how the background work runs.
func deployment() *dashboard.DashboardBuilder {
	d := newDashboard(deploymentUID, "Background leader of a deployment",
		"Who leads in one deployment, who holds the lock, and whether background work succeeds.").
		WithVariable(datasourceVariable()).WithVariable(deploymentVariable()).WithVariable(lockVariable()).
		WithVariable(checkIntervalVariable()).Annotation(newTerms()).Link(linkToFleet())
	return place(d, []row{
		{1, "Now", 4, []placed{
			{8, leadersPanel()},
			{8, objectivePanel()},
			{8, alertsNowPanel()},
			{24, termPanel()},
		}},
		{6, "Who leads over time", 6, []placed{
			{24, replicasPanel()},
			{24, lockPanel()},
			{12, claimsAndHoldersPanel()},
			{12, heartbeatPanel()},
		}},
		{32, "Gaps and overlaps in this time range", 6, []placed{
			{6, measuredSharePanel()},
			{6, unknownTimePanel()},
			{12, episodeLengthPanel()},
			{24, episodesPanel()},
			{24, replicaTermsPanel()},
		}},
		{11, "Lock and alerts", 4, []placed{
			{24, sessionPanel()},
			{24, alertsPanel()},
		}},
		{14, "Leader changes", 7, []placed{
			{6, rangePanel()},
			{10, handoverPanel()},
			{8, sharePanel()},
		}},
		{18, "Loops", 8, []placed{
			{12, passesPanel()},
			{12, runningPassesPanel()},
			{24, loopsPanel()},
		}},
		{40, "Passes in this time range", 8, []placed{
			{24, loopPassesPanel()},
		}},
		{22, "Workers", 10, []placed{
			{24, workersPanel()},
		}},
		{24, "Exporter", 6, []placed{
			{10, upPanel()},
			{4, serverPanel()},
			{10, lastPollPanel()},
			{6, pollPanel()},
			{6, intervalPanel()},
			{6, locksPanel()},
			{6, failuresPanel()},
		}},
	})
}

// row is a title and its panels from left to right.
type row struct {
	id     uint32 // its panels get the following IDs; links to a panel contain its ID
	title  string
	height uint32
	panels []placed
}

// placed is a panel with its width. A full row has width 24.
type placed struct {
	width uint32
	panel *dashboard.PanelBuilder
}

// place adds the rows to the dashboard. The builder computes the positions.
func place(d *dashboard.DashboardBuilder, rows []row) *dashboard.DashboardBuilder {
	for _, r := range rows {
		id := r.id
		d.WithRow(dashboard.NewRowBuilder(r.title).Id(id))
		for _, p := range r.panels {
			id++
			d.WithPanel(p.panel.Id(id).Span(p.width).Height(r.height))
		}
	}
	return d
}

// newDashboard returns a dashboard without panels.
func newDashboard(uid, title, description string) *dashboard.DashboardBuilder {
	return dashboard.NewDashboardBuilder(title).Uid(uid).Description(description).Tags([]string{"background-leader"}).
		Timezone(common.TimeZoneBrowser).Time("now-1h", "now").Refresh("30s").Tooltip(dashboard.DashboardCursorSyncCrosshair)
}

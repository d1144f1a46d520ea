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
		// The SDK's default hides links and switches in a menu.
		for i := range built.Links {
			built.Links[i].Placement = nil
		}
		for i := range built.Annotations.List {
			built.Annotations.List[i].Placement = nil
		}
		content, err := json.MarshalIndent(built, "", " ") // with more, "kubectl apply" refuses the ConfigMap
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
		{1, "Now", []placed{
			{2, 10, 4, deploymentsPanel()},
			{3, 14, 4, unhealthyPanel()},
			{11, 10, 5, failingPanel("loops and workers of some deployments are not watched", "group("+unscraped()+")")},
			{7, 6, 5, overduePanel()},
			{8, 8, 5, alertsNowPanel()},
			{5, 24, 10, fleetPanel()},
		}},
		{4, "Gaps and overlaps in this time range", []placed{{6, 24, 12, fleetEpisodesPanel()}}},
		{9, "Heartbeats and leader changes", []placed{{10, 24, 12, fleetLocksPanel()}}},
	})
}

// deployment returns the dashboard for one deployment. It shows who leads over time and how the background work runs.
func deployment() *dashboard.DashboardBuilder {
	d := newDashboard(deploymentUID, "Background leader of a deployment",
		"Who leads in one deployment, who holds the lock, and whether background work succeeds.").
		WithVariable(datasourceVariable()).WithVariable(deploymentVariable()).WithVariable(lockVariable()).
		WithVariable(checkIntervalVariable()).Annotation(newTerms()).Link(linkToFleet())
	return place(d, []row{
		{1, "Now", []placed{
			{40, 12, 5, leaderNamePanel()},
			{2, 8, 5, leadersPanel()},
			{41, 4, 5, standbysPanel()},
			{42, 3, 5, episodeCountPanel("Gaps", gapsInRange())},
			{43, 3, 5, episodeCountPanel("Overlaps", overlapsInRange())},
			{46, 6, 5, failingPanel("loops and workers are not watched", noReplica())},
			{44, 5, 5, overduePanel()},
			{4, 7, 5, alertsNowPanel()},
			{5, 24, 6, termPanel()},
			{47, 24, 7, jobsPanel()},
		}},
		{6, "Who leads over time", []placed{
			{8, 24, 7, lockPanel()},
			{7, 24, 9, replicasPanel()},
			{9, 12, 6, claimsAndHoldersPanel()},
			{10, 12, 6, heartbeatPanel()},
		}},
		{32, "Gaps and overlaps in this time range", []placed{
			{3, 5, 6, objectivePanel()},
			{33, 5, 6, measuredSharePanel()},
			{34, 4, 6, unknownTimePanel()},
			{35, 10, 6, episodeLengthPanel()},
			{36, 24, 6, episodesPanel()},
			{37, 24, 6, replicaTermsPanel()},
		}},
		{11, "Lock and alerts", []placed{
			{12, 24, 4, sessionPanel()},
			{13, 24, 8, alertsPanel()},
		}},
		{14, "Leader changes", []placed{
			{15, 10, 7, rangePanel()},
			{16, 7, 7, handoverPanel()},
			{17, 7, 7, sharePanel()},
		}},
		{18, "Jobs and loops", []placed{
			{19, 12, 8, passesPanel()},
			{20, 12, 8, runningPassesPanel()},
			{21, 24, 8, loopsPanel()},
			{45, 24, 8, loopPassesPanel()},
		}},
		{22, "Workers", []placed{
			{23, 24, 10, workersPanel()},
		}},
		{24, "Exporter", []placed{
			{25, 10, 6, upPanel()},
			{26, 4, 6, serverPanel()},
			{27, 10, 6, lastPollPanel()},
			{28, 6, 6, pollPanel()},
			{29, 6, 6, intervalPanel()},
			{30, 6, 6, locksPanel()},
			{31, 6, 6, failuresPanel()},
		}},
	})
}

// row is a title and its panels from left to right.
type row struct {
	id     uint32
	title  string
	panels []placed
}

// placed is a panel with its size. A full row has width 24.
type placed struct {
	id            uint32 // never changes, because links to the panel contain it
	width, height uint32
	panel         *dashboard.PanelBuilder
}

// place adds the rows to the dashboard, and collapses all but the first. The builder computes the positions.
func place(d *dashboard.DashboardBuilder, rows []row) *dashboard.DashboardBuilder {
	d.WithRow(dashboard.NewRowBuilder(rows[0].title).Id(rows[0].id))
	for _, p := range rows[0].panels {
		d.WithPanel(p.builder())
	}
	for _, r := range rows[1:] {
		collapsed := dashboard.NewRowBuilder(r.title).Id(r.id).Collapsed(true)
		for _, p := range r.panels {
			collapsed.WithPanel(p.builder())
		}
		d.WithRow(collapsed)
	}
	return d
}

func (p placed) builder() *dashboard.PanelBuilder {
	return p.panel.Id(p.id).Span(p.width).Height(p.height)
}

// newDashboard returns a dashboard without panels.
func newDashboard(uid, title, description string) *dashboard.DashboardBuilder {
	return dashboard.NewDashboardBuilder(title).Uid(uid).Description(description).Tags([]string{"background-leader"}).
		Timezone(common.TimeZoneBrowser).Time("now-1h", "now").Refresh("30s").Tooltip(dashboard.DashboardCursorSyncCrosshair)
}

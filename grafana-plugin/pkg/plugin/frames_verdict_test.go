package plugin_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/grafana/grafana-plugin-sdk-go/backend"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/plugin"
)

// doubting returns a data source whose lock has been held since 10:10. Nobody has led since that time of day, if any.
func doubting(t *testing.T, doubt, leaderlessSince string) *plugin.Datasource {
	t.Helper()
	since := "null"
	if leaderlessSince != "" {
		since = `"2026-12-01T` + leaderlessSince + `:00Z"`
	}
	const body = `{
		"targets": [{"target": "eu", "up": true, "poll_interval_seconds": 1}],
		"locks": [{"target": "eu", "datname": "db", "lock": "l", "verdict": "held", "doubt": %q, "holders": 1,
			"at": "2026-12-01T11:00:00Z", "leaderless_since": %s, "holder": {"pid": 1, "application_name": "a"}}],
		"terms": [{"target": "eu", "datname": "db", "lock": "l", "pid": 1, "application_name": "a", "ongoing": true,
			"start": "2026-12-01T10:10:00Z", "last_seen": "2026-12-01T11:00:00Z"}]}`
	url := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, body, doubt, since)
	}))
	return instance(t, backend.DataSourceInstanceSettings{URL: url})
}

func TestExporterDecidesWhetherTheHolderLeads(t *testing.T) {
	for doubt, leaderlessSince := range map[string]string{
		"": "", "unexpected": "", "silent": "10:50",
		"prepared": "10:10", "no_replica": "10:10", "waiting": "10:10", "of_a_newer_exporter": "10:10",
	} {
		t.Run(doubt, func(t *testing.T) {
			d, leads := doubting(t, doubt, leaderlessSince), leaderlessSince == ""
			current := ask(t, d, "current", `{}`, at()).Frames[0]
			well, message := health(t, d)
			got := map[string]any{
				"verdict": cell(t, current, "verdict", 0), "doubt": cell(t, current, "doubt", 0),
				"leads":    cell(t, current, "leads", 0),
				"leaders":  cell(t, ask(t, d, "stats", `{"stat": "leaders"}`, at()).Frames[0], "leaders", 0),
				"timeline": noLeaderSince(t, d, "timeline", "leader"), "marks": noLeaderSince(t, d, "annotations", "title"),
				"works": well, "warns": strings.Contains(message, "does not lead: 1"),
			}
			want := map[string]any{
				"verdict": "held", "doubt": doubt, "leads": leads, "leaders": map[bool]float64{true: 1}[leads],
				"timeline": leaderlessSince, "marks": leaderlessSince, "works": true, "warns": !leads,
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// noLeaderSince returns the time of the first row in which the field says "no leader", or an empty string.
func noLeaderSince(t *testing.T, d *plugin.Datasource, kind, field string) string {
	t.Helper()
	frame := ask(t, d, kind, `{}`, at()).Frames[0]
	for row := range frame.Rows() {
		if cell(t, frame, field, row) == "no leader" {
			since, _ := cell(t, frame, "time", row).(time.Time)
			return since.Format("15:04")
		}
	}
	return ""
}

func TestPsqlDoesNotLead(t *testing.T) {
	database := newDatabase(t)
	acquireLock(t, database, "psql")
	p := startExporter(t, dsn(database), "127.0.0.1:0")
	p.await(t, "psql")
	d := instance(t, backend.DataSourceInstanceSettings{URL: p.url})
	eventually(t, func() (bool, any) {
		current := ask(t, d, "current", `{}`, recent()).Frames[0]
		got := fmt.Sprintf("%v %v", cell(t, current, "leads", 0), cell(t, current, "doubt", 0))
		return got == "false no_replica", got
	})
}

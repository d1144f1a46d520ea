package dashboards_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
	"github.com/grafana/grafana-foundation-sdk/go/stat"
	"github.com/grafana/grafana-foundation-sdk/go/statetimeline"
	"github.com/grafana/grafana-foundation-sdk/go/table"
	"github.com/grafana/grafana-foundation-sdk/go/timeseries"

	"github.com/plexsphere/leader-exporter/dev/dashboards"
)

type strict interface{ UnmarshalJSONStrict(raw []byte) error }

type panel struct {
	Type, Title string
	Panels      []panel
	Options     json.RawMessage
	FieldConfig struct {
		Defaults  map[string]any
		Overrides []struct {
			Properties []struct {
				ID    string
				Value any
			}
		}
	}
}

// Grafana ignores a setting that it does not know, and the tests cannot draw all of them. So its published types must
// accept the options of each panel, the settings of its fields, and each override.
func TestGrafanaTypesAcceptEachSetting(t *testing.T) {
	files, err := dashboards.Files()
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range files {
		var board panel
		if err := json.Unmarshal(content, &board); err != nil {
			t.Fatal(err)
		}
		for _, row := range board.Panels {
			for _, p := range append(row.Panels, row) {
				if p.Type != "row" {
					t.Run(name+"/"+p.Title, p.check)
				}
			}
		}
	}
}

func (p panel) check(t *testing.T) {
	types := map[string]struct{ options, custom strict }{
		"stat":           {new(stat.Options), nil},
		"table":          {new(table.Options), new(table.FieldConfig)},
		"timeseries":     {new(timeseries.Options), new(timeseries.FieldConfig)},
		"state-timeline": {new(statetimeline.Options), new(statetimeline.FieldConfig)},
	}[p.Type]
	requireAccepted(t, types.options, p.Options)
	requireAccepted(t, new(dashboard.FieldConfig), p.FieldConfig.Defaults)
	if custom := p.FieldConfig.Defaults["custom"]; custom != nil {
		requireAccepted(t, types.custom, custom)
	}
	for _, override := range p.FieldConfig.Overrides {
		for _, setting := range override.Properties {
			if name, isCustom := strings.CutPrefix(setting.ID, "custom."); isCustom {
				requireAccepted(t, types.custom, map[string]any{name: setting.Value})
			} else {
				requireAccepted(t, new(dashboard.FieldConfig), map[string]any{name: setting.Value})
			}
		}
	}
}

// requireAccepted allows missing settings, for which Grafana has defaults.
func requireAccepted(t *testing.T, into strict, value any) {
	t.Helper()
	raw, err := json.Marshal(value)
	if err == nil {
		err = into.UnmarshalJSONStrict(raw)
	}
	if err == nil {
		return
	}
	for problem := range strings.Lines(err.Error()) {
		if !strings.Contains(problem, "required field is missing") {
			t.Errorf("%s in %s", strings.TrimSpace(problem), raw)
		}
	}
}

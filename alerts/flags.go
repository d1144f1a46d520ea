package alerts

import (
	"maps"
	"slices"
	"strings"

	"github.com/plexsphere/leader-exporter/internal/shell"
)

// optionalFlags returns the flags of "leader-exporter rules" that the head of a file omits if they have their default.
func optionalFlags(p Params) string {
	var out strings.Builder
	add := func(name, value, standard string) {
		if value != standard {
			out.WriteString(" --" + name + "=" + shell.Quote(value))
		}
	}
	standard := Params{}.withDefaults()
	add("format", string(p.Format), string(standard.Format))
	add("episode-threshold", p.EpisodeThreshold.String(), standard.EpisodeThreshold.String())
	add("selector", p.Selector, "")
	add("lock", p.Lock, standard.Lock)
	add("runbook-base-url", p.RunbookBaseURL, standard.RunbookBaseURL)
	add("datasource-uid", p.DataSourceUID, "")
	add("grafana-name", p.GrafanaName, "")
	add("grafana-url", p.GrafanaURL, "")
	if !maps.Equal(p.ResourceLabels, standard.ResourceLabels) {
		for _, name := range slices.Sorted(maps.Keys(p.ResourceLabels)) {
			add("resource-label", name+"="+p.ResourceLabels[name], "")
		}
	}
	return out.String()
}

package plugin_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/grafana/grafana-plugin-sdk-go/backend"
)

func TestTimelineAddsTheAddressOnlyToHoldersThatShareAName(t *testing.T) {
	const body = `{
		"targets": [{"target": "eu", "up": true, "poll_interval_seconds": 1}],
		"locks": [{"target": "eu", "datname": "db", "lock": "l", "verdict": "held", "holders": 1,
			"at": "2026-12-01T11:00:00Z", "holder": {"pid": 2, "application_name": "api", "client_addr": %[1]q}}],
		"terms": [
			{"target": "eu", "datname": "db", "lock": "l", "pid": 2, "application_name": "api", "client_addr": %[1]q,
				"start": "2026-12-01T10:30:00Z", "last_seen": "2026-12-01T11:00:00Z", "ongoing": true},
			{"target": "eu", "datname": "db", "lock": "l", "pid": 1, "application_name": "api", "client_addr": "192.0.2.1",
				"start": "2026-12-01T10:10:00Z", "last_seen": "2026-12-01T10:29:59Z", "end": "2026-12-01T10:30:00Z"}]}`

	for second, want := range map[string][]string{
		"192.0.2.1": {"api"},
		"192.0.2.2": {"api (192.0.2.1)", "api (192.0.2.2)"},
	} {
		url := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, body, second)
		}))
		frame := ask(t, instance(t, backend.DataSourceInstanceSettings{URL: url}), "timeline", `{}`, at()).Frames[0]

		var bars []any
		for row := range frame.Rows() {
			bars = append(bars, cell(t, frame, "leader", row))
		}
		for _, name := range want {
			if !slices.Contains(bars, any(name)) {
				t.Errorf("with a second holder at %s, the bars are %q; want %q among them", second, bars, name)
			}
		}
	}
}

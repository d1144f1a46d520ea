package plugin_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grafana/grafana-plugin-sdk-go/backend"
	"github.com/grafana/grafana-plugin-sdk-go/data"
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

func TestTimelineBlamesOnlyTheLimitForTermsThatItCuts(t *testing.T) {
	for query, isCut := range map[string]bool{`{}`: false, `{"limit": 2}`: true} {
		notices := fmt.Sprint(ask(t, recorded(t), "timeline", query, at()).Frames[0].Meta.Notices)

		blamesLimit := strings.Contains(notices, "Only the newest")
		blamesExporter := strings.Contains(notices, "The exporter has no data")
		if blamesLimit != isCut || blamesExporter == isCut {
			t.Errorf("the query %s has the notices %s", query, notices)
		}
	}
}

func TestTimelineGrowsWithTheNumberOfTerms(t *testing.T) {
	size := func(locks int) int {
		var holders [][]string
		for lock := range locks {
			holders = append(holders, []string{fmt.Sprint("old-", lock), fmt.Sprint("new-", lock)})
		}

		encoded, err := json.Marshal(timelineOfHolders(t, holders))
		if err != nil {
			t.Fatal(err)
		}
		return len(encoded)
	}

	if few, many := size(10), size(100); many > 11*few {
		t.Errorf("10 locks need %d bytes, but 100 need %d", few, many)
	}
}

func TestTimelineGivesAHolderOneColorInAllRows(t *testing.T) {
	holders := [][]string{{"a", "b"}, {"b", "c", "b"}, {"d", "c", "a"}}
	want := map[string]string{"a": "blue", "b": "purple", "c": "yellow", "d": "orange"}

	for lock, frame := range timelineOfHolders(t, holders).Frames {
		colors := frame.Fields[1].Config.Mappings[0].(data.ValueMapper)
		for _, holder := range holders[lock] {
			if got := colors[holder].Color; got != want[holder] {
				t.Errorf("%s: %s has the color %q, want %q", frame.Name, holder, got, want[holder])
			}
		}
	}
}

// timelineOfHolders returns a timeline with one lock for each list. Its holders lead in turn, for a minute each.
func timelineOfHolders(t *testing.T, holders [][]string) backend.DataResponse {
	t.Helper()
	var terms []map[string]any
	for lock, names := range holders {
		for i, name := range slices.Backward(names) {
			start := at().From.Add(time.Duration(i) * time.Minute)
			end := start.Add(time.Minute)
			terms = append(terms, map[string]any{
				"target": "eu", "datname": fmt.Sprint("db", lock), "lock": "l", "pid": i + 1, "application_name": name,
				"start": start, "last_seen": end, "end": end,
			})
		}
	}

	url := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(map[string]any{"terms": terms})
	}))

	answer := ask(t, instance(t, backend.DataSourceInstanceSettings{URL: url}), "timeline", `{}`, at())
	if len(answer.Frames) != len(holders) {
		t.Fatalf("%d frames for %d locks, error %v", len(answer.Frames), len(holders), answer.Error)
	}
	return answer
}

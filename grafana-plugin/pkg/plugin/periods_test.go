package plugin_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grafana/grafana-plugin-sdk-go/backend"
)

// The timeline and the annotations show a state only for as long as the exporter has seen it.
func TestUnobservedTimeIsUnknown(t *testing.T) {
	const (
		names   = `"target": "eu", "datname": "db", "lock": "l"`
		term    = `{` + names + `, "pid": 1, "application_name": "a", "start": "2026-12-01T10:10:00Z", `
		open    = term + `"last_seen": "2026-12-01T10:30:00Z", "ongoing": `
		ended   = term + `"last_seen": "2026-12-01T10:29:59Z", "end": "2026-12-01T10:30:00Z", "ongoing": false}`
		up      = `{"target": "eu", "up": true, "last_success": "2026-12-01T11:00:00Z", "poll_interval_seconds": 1}`
		down    = `{"target": "eu", "up": false, "last_success": "2026-12-01T10:40:00Z", "poll_interval_seconds": 1}`
		unknown = `{` + names + `, "key": "1886156915/1", "verdict": "unknown", "at": "2026-12-01T11:00:00Z"}`
		free    = `{` + names + `, "verdict": "unheld", "holders": 0, "waiters": 0, "at": "2026-12-01T11:00:00Z",
			"leaderless_since": "2026-12-01T10:30:00Z"}`
		other = `{` + names + `, "verdict": "held", "holders": 1, "waiters": 0, "at": "2026-12-01T11:00:00Z",
			"holder": {"pid": 2, "visible": true, "application_name": "b", "term_start": "2026-12-01T10:59:59Z"}}`
	)
	withGap := func(term, from, to, cause string) string {
		return fmt.Sprintf(`%s, "gaps": [{"start": "2026-12-01T10:%s:00Z", "end": "2026-12-01T10:%s:00Z", "cause": %q}]}`,
			strings.TrimSuffix(term, "}"), from, to, cause)
	}
	for name, c := range map[string]struct {
		term, lock, target string
		states             []string // each with its start minute
		free               string   // end of the annotation "no leader"
	}{
		"ongoing while the target is down": {
			open + `true}`, unknown, down,
			[]string{"00 unknown", "10 a", "30 unknown", "00 -"},
			"",
		},
		"ended after the response for terms": {
			open + `true}`, other, up, []string{"00 unknown", "10 a", "30 unknown", "59 b", "00 -"}, "",
		},
		"lock no longer watched": {
			open + `false}`, "", up,
			[]string{"00 unknown", "10 a", "30 unknown", "00 -"},
			"",
		},
		"watched again, end of the term unknown": {
			open + `false}`, unknown, up,
			[]string{"00 unknown", "10 a", "30 unknown", "00 -"},
			"",
		},
		"end unknown, and another session leads": {
			open + `false}`, other, up,
			[]string{"00 unknown", "10 a", "30 unknown", "59 b", "00 -"},
			"",
		},
		"free, and polled": {
			ended, free, up,
			[]string{"00 unknown", "10 a", "30 no leader", "00 -"},
			"11:00:00",
		},
		"free, and seen only since a restart": {
			ended, strings.Replace(free, "10:30", "10:50", 1), up,
			[]string{"00 unknown", "10 a", "30 unknown", "50 no leader", "00 -"},
			"11:00:00",
		},
		"free, but the target is down": {
			withGap(ended, "30", "40", "free"), unknown, down,
			[]string{"00 unknown", "10 a", "30 no leader", "40 unknown", "00 -"},
			"10:40:00",
		},
		"free, but no longer watched": {ended, "", up, []string{"00 unknown", "10 a", "30 unknown", "00 -"}, ""},
		"unverified": {
			withGap(ended, "10", "20", "unverified"), "", up,
			[]string{"00 unknown", "10 a (unverified)", "20 a", "30 unknown", "00 -"},
			"",
		},
		"a cause of a newer exporter": {
			withGap(ended, "20", "25", "new"), "", up,
			[]string{"00 unknown", "10 a", "20 no leader", "25 a", "30 unknown", "00 -"},
			"10:25:00",
		},
		"psql in a term without gaps": {
			strings.Replace(ended, `"a"`, `"psql"`, 1), unknown, down,
			[]string{"00 unknown", "10 no leader", "30 unknown", "00 -"},
			"10:30:00",
		},
		"a stranger in a term without gaps": {
			strings.Replace(ended, `"a"`, `"a", "foreign": true`, 1), unknown, down, []string{"00 unknown", "00 -"}, "",
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := instance(t, backend.DataSourceInstanceSettings{URL: serve(t,
				http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					w.Header().Set("Content-Type", "application/json")
					body := `{"locks": [` + c.lock + `], "targets": [` + c.target + `]}`
					if strings.HasSuffix(r.URL.Path, "terms") {
						body = `{"terms": [` + c.term + `]}`
					}
					_, _ = w.Write([]byte(body))
				}))})
			line := ask(t, d, "timeline", `{}`, at()).Frames[0]
			var states []string
			for row := range line.Rows() {
				moment, _ := line.Fields[0].At(row).(time.Time)
				state := "-"
				if value, known := line.Fields[1].ConcreteAt(row); known {
					state, _ = value.(string)
				}
				states = append(states, moment.Format("04 ")+state)
			}
			if !slices.Equal(states, c.states) {
				t.Errorf("timeline is %q; want %q", states, c.states)
			}
			var until string
			marks := ask(t, d, "annotations", `{}`, at()).Frames[0]
			for row := range marks.Rows() {
				if title := cell(t, marks, "title", row); title == "no leader" {
					end, _ := cell(t, marks, "timeEnd", row).(time.Time)
					until = end.Format(time.TimeOnly)
				}
			}
			if until != c.free {
				t.Errorf("annotations show no leader until %q; want %q", until, c.free)
			}
		})
	}
}

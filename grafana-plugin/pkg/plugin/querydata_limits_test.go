package plugin_test

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/grafana/grafana-plugin-sdk-go/backend"
)

func TestLimitOfTermsComesWithAdviceThatHelps(t *testing.T) {
	// The exporter filters by only one lock, so the plugin must read the terms of the third one too.
	database := newDatabase(t)
	start := time.Now().Add(-30 * time.Minute).Truncate(time.Second)
	var lines strings.Builder
	lines.WriteString(savedTerm(database, "rare", start.Add(-time.Minute), time.Second))
	for i := range 40_000 {
		lines.WriteString(savedTerm(database, fmt.Sprint("busy", i%50), start.Add(time.Duration(i/50)*time.Second), 0))
	}
	d := instance(t, backend.DataSourceInstanceSettings{URL: startWithHistory(t, dsn(database), lines.String()).url})

	for query, want := range map[string]string{
		`{"limit": 2}`:                 "2 terms are shown. To see all terms, select a shorter time range or a higher limit.",
		`{"limit": 10000}`:             "10000 terms are shown. To see older terms, select a shorter time range.",
		`{"locks": ["rare", "other"]}`: "Select a shorter time range, or at most one target, database and lock.",
	} {
		for _, kind := range []string{"terms", "timeline"} {
			answer := ask(t, d, kind, query, recent())
			if answer.Error != nil {
				t.Fatal(answer.Error)
			}
			if got := fmt.Sprint(answer.Frames[0].Meta.Notices); !strings.Contains(got, want) {
				t.Errorf("%s with %s has the notices %s; want %q", kind, query, got, want)
			}
		}
	}

	if answer := ask(t, d, "terms", `{"locks": ["rare"]}`, recent()); answer.Frames[0].Rows() != 1 {
		t.Errorf("with one lock, as advised, the query finds %d terms; want 1", answer.Frames[0].Rows())
	}
}

func TestEachQueryNamesTheLimitOfAnAnswer(t *testing.T) {
	large := bytes.Repeat([]byte(" "), 32<<20+1)
	url := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(large)
	}))
	d := instance(t, backend.DataSourceInstanceSettings{URL: url})

	for _, kind := range []string{"current", "terms", "timeline", "stats", "annotations", "jobs"} {
		if err := ask(t, d, kind, `{}`, recent()).Error; err == nil || !strings.Contains(err.Error(), "limit is 32 MiB") {
			t.Errorf("%s: got the error %v; want the limit", kind, err)
		}
	}
}

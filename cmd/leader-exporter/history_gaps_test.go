package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/plexsphere/leader-exporter/internal/testing/pgserver/pgtest"
)

// night has a leader, psql, a holder that fell silent, one whose database stopped, and psql in an earlier release.
// @N stands for a second of the night.
const night = `
"pid":1,"application_name":"psql","started_after":@9,"start":@10,"last_seen":@14,"end":@15}
"pid":2,"application_name":"a","started_after":@19,"start":@20,"last_seen":@29,"end":@30,"gaps":[` +
	`{"start":@30,"end":@54,"cause":"free"}]}
"pid":3,"application_name":"psql","started_after":@53,"start":@54,"last_seen":@59,"end":@60,"gaps":[` +
	`{"start":@54,"end":@60,"cause":"no_replica"},{"start":@60,"end":@62,"cause":"handover"}]}
"pid":4,"application_name":"b","started_after":@62,"start":@63,"last_seen":@89,"end":@90,"gaps":[` +
	`{"start":@73,"end":@90,"cause":"silent"}]}
"pid":5,"application_name":"c","started_after":@89,"start":@90,"last_seen":@102,"end":@124,"gaps":[` +
	`{"start":@102,"end":@124,"cause":"unknown"},{"start":@124,"end":@124,"cause":"free"}]}
"pid":6,"application_name":"d","started_after":@124,"start":@125,"last_seen":@130,"gaps":[]}`

func TestTermsWithGapsAnswersAsThePageDoes(t *testing.T) {
	t.Setenv("LEADER_EXPORTER_DSN", pgtest.Database(t).DSN)
	dusk := time.Now().Add(-time.Hour).Truncate(time.Second).UTC()
	at := func(second int) string { return dusk.Add(time.Duration(second) * time.Second).Format(time.RFC3339) }
	var inFile, inTable []string // pairs for a replacer, the longest numbers first
	for second := 130; second >= 0; second-- {
		inFile = append(inFile, fmt.Sprint("@", second), `"`+at(second)+`"`)
		inTable = append(inTable, strings.Replace(at(second), "Z", ".000Z", 1), fmt.Sprint("@", second))
	}
	inFile = append(inFile, "\n", "\n"+`{"target":"default","datname":"db","lock":"background-leader","visible":true,`)
	file := "--history.path=" + string(newTestFile(t, strings.NewReplacer(inFile...).Replace(night)+"\n"))
	noise := regexp.MustCompile(` +(default|db|background-leader|-)\b| +-|1h0m.*?s|5\dm.*?s`)
	for _, source := range []string{file, "--url=" + startExporter(t, file).url} {
		requireRows := func(want string, flags ...string) {
			t.Helper()
			_, out, problem := command(t, append([]string{"terms", source}, flags...)...)
			_, rows, _ := strings.Cut(noise.ReplaceAllString(strings.NewReplacer(inTable...).Replace(out), ""), "\n")
			if diff := cmp.Diff(strings.Fields(want), strings.Fields(rows)); diff != "" || problem != "" {
				t.Errorf("terms %s %s: %s(-want +got):\n%s\n%s", source, flags, problem, diff, out)
			}
		}
		requireRows(`
			@125 unknown at least 5s led 6 d
				@130 now unknown
			@90 @124 at least 12s led 5 c
				@102 @124 22s unknown
			@63 @90 27s led 4 b
				@73 @90 17s gap: silent
			@54 @60 6s did not lead 3 psql
				@54 @60 6s gap: no_replica
				@60 @62 2s handover
			@20 @30 10s led 2 a
				@30 @54 24s gap: free
			@10 @15 5s did not lead 1 psql
				@10 @15 5s gap: no_replica`, "--gaps")
		requireRows("@20 @30 10s led 2 a @30 @54 24s gap: free", "--gaps", "--from="+at(40), "--to="+at(50))
		requireRows("", "--from="+at(40), "--to="+at(50))
		requireRows("@54 @60 6s did not lead 3 psql @54 @60 6s gap: no_replica", "--gaps", "--to="+at(58), "--limit=1")
		requireRows("@90 @124 34s 5 c", "--from="+at(100), "--to="+at(101))

		_, out, _ := command(t, "terms", source, "--gaps", "--output=json", "--from="+at(40), "--to="+at(100))
		var got []string
		for line := range strings.Lines(out) {
			var term struct {
				State   string
				Seconds float64
				AtLeast bool `json:"at_least"`
				Gaps    []struct {
					Cause   string
					Seconds float64
				}
			}
			if err := json.Unmarshal([]byte(line), &term); err != nil {
				t.Fatal(err)
			}
			got = append(got, fmt.Sprint(term))
		}
		if diff := cmp.Diff([]string{
			"{led 12 true [{unknown 22} {free 0}]}", "{led 27 false [{silent 17}]}",
			"{did not lead 6 false [{no_replica 6} {handover 2}]}", "{led 10 false [{free 24}]}",
		}, got); diff != "" {
			t.Errorf("terms %s as JSON (-want +got):\n%s", source, diff)
		}
	}
}

func TestTermsWithGapsNamesAnExporterThatIsTooOld(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"error":"parameter gaps: unknown, want one of target, datname"}`, http.StatusBadRequest)
	}))
	defer server.Close()
	code, out, problem := command(t, "terms", "--gaps", "--url="+server.URL)
	if code != exitFailed || out != "" || !strings.Contains(problem, "too old for --gaps") {
		t.Errorf("exit code %d: %s%s", code, out, problem)
	}
}

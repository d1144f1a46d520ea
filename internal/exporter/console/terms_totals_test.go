package console_test

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/console"
	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/internal/testing/userinput"
)

// recentTerms returns one term for each past minute, newest first, by turns in the databases a and b. Each lasts for
// 100 seconds. A gap of 20 seconds follows it in a, and unknown time in b.
func recentTerms(count int) status.ReadTerms {
	now := time.Now()
	terms := make([]status.Term, count)
	for i := range terms {
		start := now.Add(-time.Duration(i+2) * time.Minute)
		end := start.Add(100 * time.Second)
		gap := history.Gap{Start: end, End: end.Add(20 * time.Second), Cause: []history.Cause{"free", "unknown"}[i%2]}
		terms[i] = status.Term{
			Datname: "ab"[i%2:][:1], PID: 1, Start: start, LastSeen: end, End: &end, Gaps: &[]history.Gap{gap},
		}
	}

	return func(q history.Query) (page status.TermsResponse, err error) {
		var begin int
		_, _ = fmt.Sscan(q.Cursor, &begin)
		end := min(begin+q.Limit, count)
		if end < count {
			page.Next = fmt.Sprint(end)
		}
		page.Terms = terms[begin:end]
		return page, nil
	}
}

// The minute by which the record of b lags is not unknown time.
func TestEachLockHasItsOwnTotalOverAllPages(t *testing.T) {
	_, printed := printTerms(t, history.Query{}, recentTerms(3600).Each)

	a, b, _ := strings.Cut(printed.Totals, "\n")
	if !strings.Contains(a, "no leader for 10h0m0s, unknown for 0s, from") ||
		!strings.Contains(b, "no leader for 0s, unknown for 10h0m0s, from") {
		t.Error(printed.Totals)
	}
}

func TestTotalSaysThatTheLimitHasCutIt(t *testing.T) {
	for limit, isCut := range map[int]bool{2: true, 4: false} {
		_, printed := printTerms(t, history.Query{Limit: limit}, recentTerms(4).Each)
		if strings.Contains(printed.Totals, "because of --limit") != isCut {
			t.Errorf("limit %d: %s", limit, printed.Totals)
		}
	}
}

func printTerms(t *testing.T, q history.Query, each status.EachTerm) (table string, printed console.Printed) {
	t.Helper()
	var out strings.Builder
	printed, err := console.PrintTerms(&out, "table", q, console.History{Each: each})
	if err != nil {
		t.Fatal(err)
	}
	return out.String(), printed
}

// fromFile reads terms from a history. In its lines, @N stands for N seconds after midnight.
func fromFile(t *testing.T, midnight time.Time, lines ...string) status.EachTerm {
	t.Helper()
	var text string
	for i, line := range lines {
		text += fmt.Sprintf(`{"target":"a","datname":"b","lock":"c","pid":%d,%s}`+"\n", i+1, line)
	}
	text = regexp.MustCompile(`@\d+`).ReplaceAllStringFunc(text, func(at string) string {
		offset, _ := time.ParseDuration(at[1:] + "s")
		return strconv.Quote(midnight.Add(offset).Format(time.RFC3339))
	})

	store, err := history.Read(userinput.File(t, text))
	if err != nil {
		t.Fatal(err)
	}
	return status.EachTermOfFile(store)
}

func TestTotalsOfAPeriod(t *testing.T) {
	const (
		first   = `"start":@1000,"last_seen":@1099,"end":@1100,"gaps":[{"start":@1100,"end":@1160,"cause":"free"}]`
		second  = `"start":@1162,"last_seen":@2000,"gaps":[]`
		earlier = `"start":@100,"last_seen":@199,"end":@200`
		before  = `"start":@1000,"last_seen":@2000,"gaps":[{"start":@900,"end":@1000,"cause":"free"}]`
		resumed = `"key":"1","start":@0,"last_seen":@36000,"gaps":[{"start":@3600,"end":@4200,"cause":"unknown"},` +
			`{"start":@7200,"end":@7500,"cause":"silent"}]`
		detour = `"key":"2","start":@3605,"last_seen":@4195,"gaps":[]`
		ended  = `"key":"2","start":@3605,"last_seen":@4195,"end":@36001,` +
			`"gaps":[{"start":@4195,"end":@36001,"cause":"unknown"}]`
	)
	midnight := time.Now().UTC().Truncate(24 * time.Hour).Add(-24 * time.Hour)

	for name, tc := range map[string]struct {
		lines           []string
		from, to, limit int
		terms           int
		isCut           bool
		want            string
	}{
		"a short history":    {[]string{first, second}, 1, 2000, 0, 2, false, "1m2s 0s 00:16:40 00:33:20"},
		"an earlier term":    {[]string{earlier, first, second}, 500, 2000, 0, 2, false, "1m2s 8m20s 00:08:20 00:33:20"},
		"up to a handover":   {[]string{first, second}, 1000, 1161, 0, 1, false, "1m1s 0s 00:16:40 00:19:21"},
		"from a handover":    {[]string{first, second}, 1161, 2000, 0, 1, false, "1s 0s 00:19:21 00:33:20"},
		"after the record":   {[]string{first, second}, 1500, 2005, 0, 1, false, "0s 5s 00:25:00 00:33:25"},
		"before a term":      {[]string{before}, 900, 950, 0, 0, false, "50s 0s 00:15:00 00:15:50"},
		"a sufficient limit": {[]string{first, second}, 1120, 2000, 1, 1, false, "42s 0s 00:18:40 00:33:20"},
		"a low limit":        {[]string{first, second}, 1000, 2000, 1, 1, true, "1m2s 0s 00:16:40 00:33:20"},
		"another key":        {[]string{resumed, detour}, 1800, 32400, 0, 2, false, "5m0s 10s 00:30:00 09:00:00"},
		"its term ends late": {[]string{resumed, ended}, 1800, 32400, 0, 2, false, "5m0s 10s 00:30:00 09:00:00"},
	} {
		at := func(second int) time.Time { return midnight.Add(time.Duration(second) * time.Second) }
		q := history.Query{From: at(tc.from), To: at(tc.to), Limit: tc.limit}
		_, printed := printTerms(t, q, fromFile(t, midnight, tc.lines...))

		line := regexp.MustCompile(`.*no leader for (\S+), unknown for (\S+), from \S+T(\S+)Z to \S+T(\S+)Z\n`)
		got := line.ReplaceAllString(printed.Totals, "$1 $2 $3 $4")
		if got != tc.want || printed.Terms != tc.terms || printed.IsCut != tc.isCut {
			t.Errorf("%s: got %q and %+v, want %q, %d terms, and cut: %v", name, got, printed, tc.want, tc.terms, tc.isCut)
		}
	}
}

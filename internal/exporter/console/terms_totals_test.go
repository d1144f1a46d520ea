package console_test

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/console"
	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

// recentTerms returns one term for each past minute, newest first, by turns in the databases a and b. Each lasts for
// 100 seconds. A gap of 20 seconds follows it in a, and unknown time in b.
func recentTerms(count int) console.ReadTerms {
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
	printed, err := console.PrintTerms(io.Discard, "table", history.Query{}, recentTerms(3600))

	a, b, _ := strings.Cut(printed.Totals, "\n")
	if err != nil || !strings.Contains(a, "no leader for 10h0m0s, unknown for 0s, from") ||
		!strings.Contains(b, "no leader for 0s, unknown for 10h0m0s, from") {
		t.Errorf("%v\n%s", err, printed.Totals)
	}
}

// The time for each term must not grow with their number.
func BenchmarkTableOfTerms(b *testing.B) {
	for _, count := range []int{1000, 10_000, 100_000} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			read := recentTerms(count)
			for b.Loop() {
				if _, err := console.PrintTerms(io.Discard, "table", history.Query{Gaps: true}, read); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*count), "ns/term")
		})
	}
}

package console_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/plexsphere/leader-exporter/internal/exporter/console"
	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

func TestPrintTermsReadsPagesUpToTheLimit(t *testing.T) {
	const all = 2500
	read := func(q history.Query) (page status.TermsResponse, err error) {
		if q.Limit > status.MaxTerms {
			t.Errorf("a page of %d terms, which the exporter refuses", q.Limit)
		}
		begin, _ := strconv.Atoi(q.Cursor)
		end := min(begin+q.Limit, all)
		if end < all {
			page.Next = strconv.Itoa(end)
		}
		page.Terms = make([]status.Term, end-begin)
		return page, nil
	}
	for limit, want := range map[int]int{0: all, 1500: 1500, 3: 3} {
		var lines strings.Builder
		if err := console.PrintTerms(&lines, "json", history.Query{Limit: limit}, read); err != nil {
			t.Fatal(err)
		}
		if got := strings.Count(lines.String(), "\n"); got != want {
			t.Errorf("limit %d: printed %d terms, want %d", limit, got, want)
		}
	}
}

package console_test

import (
	"io"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/console"
	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/internal/exporter/status"
)

func printPages(w io.Writer, format string, q history.Query, read status.ReadTerms) (console.Printed, error) {
	return console.PrintTerms(w, format, q, console.History{Each: read.Each})
}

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
	for limit, want := range map[int]int{0: all, all: all, 1500: 1500, 3: 3} {
		var lines strings.Builder
		printed, err := printPages(&lines, "json", history.Query{Limit: limit}, read)
		if err != nil || printed != (console.Printed{Terms: want, IsCut: want < all}) {
			t.Errorf("limit %d: %+v, %v", limit, printed, err)
		}
		if got := strings.Count(lines.String(), "\n"); got != want {
			t.Errorf("limit %d: printed %d terms, want %d", limit, got, want)
		}
	}
}

// A proxy that drops the query string returns the first page again and again.
func TestPrintTermsRefusesTheSamePageTwice(t *testing.T) {
	var lines strings.Builder
	firstPage := func(history.Query) (status.TermsResponse, error) {
		return status.TermsResponse{Terms: make([]status.Term, 1), Next: "second"}, nil
	}
	_, err := printPages(&lines, "json", history.Query{Limit: 5}, firstPage)
	if err == nil || strings.Count(lines.String(), "\n") != 1 {
		t.Errorf("%v after\n%s", err, &lines)
	}
}

// pieces has what each call of Write got.
type pieces []string

func (p *pieces) Write(text []byte) (int, error) {
	*p = append(*p, string(text))
	return len(text), nil
}

func TestTableOfManyTermsIsAlignedAndCheap(t *testing.T) {
	terms := slices.Repeat([]status.Term{{Target: "eu", Datname: "shop", Lock: "mail", PID: 7}}, status.MaxTerms)
	terms[len(terms)-1].Target = "tromsø\t1"
	var out pieces
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := printPages(&out, "table", history.Query{}, func(history.Query) (status.TermsResponse, error) {
		return status.TermsResponse{Terms: terms}, nil
	})
	runtime.ReadMemStats(&after)
	const (
		first = "START                     END      LASTED  TARGET     DATNAME  LOCK  PID  APPLICATION  USER  CLIENT\n" +
			"0001-01-01T00:00:00.000Z  unknown  0s      eu         shop     mail  7    -            -     -\n"
		last = "0001-01-01T00:00:00.000Z  unknown  0s      tromsø\\t1  shop     mail  7    -            -     -\n"
	)
	text, _, _ := strings.Cut(strings.Join(out, ""), "\nDatabase ")
	if err != nil || !strings.HasPrefix(text, first) || !strings.HasSuffix(text, last) {
		t.Errorf("%v\n%.300s\n%s", err, text, text[max(0, len(text)-200):])
	}
	if perTerm := (after.TotalAlloc - before.TotalAlloc) / status.MaxTerms; perTerm > 5000 || len(out) > len(terms) {
		t.Errorf("%d bytes allocated per term, and %d writes for %d terms", perTerm, len(out), len(terms))
	}
}

// An exporter that has lost its server still calls the last term ongoing.
func TestTermIsOngoingOnlyWhilePollsSeeIt(t *testing.T) {
	for want, tc := range map[string]struct {
		ago  time.Duration
		gaps bool
	}{
		"Z ongoing 1m0s":              {0, false},
		"Z unknown 1m0s":              {time.Hour, false},
		"Z ongoing 1m0s led":          {0, true},
		"Z unknown at least 1m0s led": {time.Hour, true},
	} {
		seen := time.Now().Add(-tc.ago)
		start := seen.Add(-time.Minute)
		term := status.Term{
			PID: 1, StartedAfter: new(start.Add(-time.Second)), Start: start, LastSeen: seen, Ongoing: true,
			Gaps: &[]history.Gap{},
		}
		var out strings.Builder
		_, err := printPages(&out, "table", history.Query{Gaps: tc.gaps},
			func(history.Query) (status.TermsResponse, error) {
				return status.TermsResponse{Terms: []status.Term{term}}, nil
			})
		if err != nil || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("last seen %v ago: want %q, got %v and\n%s", tc.ago, want, err, &out)
		}
	}
}

func TestPlainTableCountsNoOutageAtTheEndOfATerm(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	gap := func(from, to int64, cause history.Cause) *[]history.Gap {
		return &[]history.Gap{{Start: at(from), End: at(to), Cause: cause}}
	}
	for name, tc := range map[string]struct {
		lastSeen int64
		gaps     *[]history.Gap
		lasted   string
		lateEnds int
	}{
		"an outage":                     {30, gap(30, 40, history.Unknown), "30s", 1},
		"a short outage":                {13, gap(31, 40, history.Unknown), "40s", 0},
		"an outage that it survived":    {25, gap(5, 25, history.Unknown), "40s", 0},
		"an outage after it":            {25, gap(40, 90, history.Unknown), "40s", 0},
		"slow polls":                    {25, &[]history.Gap{}, "40s", 0},
		"an unverified holder":          {1, gap(0, 40, history.Unverified), "40s", 0},
		"no gaps stored":                {39, nil, "40s", 0},
		"no gaps stored, and an outage": {13, nil, "13s", 1},
	} {
		term := status.Term{Start: at(0), LastSeen: at(tc.lastSeen), End: new(at(40)), Gaps: tc.gaps}
		read := func(history.Query) (status.TermsResponse, error) {
			return status.TermsResponse{Terms: []status.Term{term}}, nil
		}
		var out strings.Builder
		printed, err := printPages(&out, "table", history.Query{}, read)

		if err != nil || printed.LateEnds != tc.lateEnds || !strings.Contains(out.String(), ":40.000Z  "+tc.lasted+" ") {
			t.Errorf("%s: want %s and %d late ends, got %+v, %v and\n%s", name, tc.lasted, tc.lateEnds, printed, err, &out)
		}

		withGaps, _ := printTerms(t, history.Query{Gaps: true}, status.ReadTerms(read).Each)
		if !strings.Contains(withGaps, ":40.000Z  at least "+tc.lasted+" ") {
			t.Errorf("%s: want %s with gaps too, got\n%s", name, tc.lasted, withGaps)
		}
	}
}

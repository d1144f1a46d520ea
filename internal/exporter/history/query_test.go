package history_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

func TestEachTermIsOnExactlyOnePage(t *testing.T) {
	const terms = 2500
	for _, limit := range []int{7, 999, 5000} {
		s, _ := openStore(t, "")
		for i := range terms { // fifty terms start in each second, on two targets, ten locks and five backends
			term := of(string(rune('a'+i%50/5)), ended(i/50, i/50+1, uint32(i%5)))
			s.Record([]string{"eu", "us"}[i*2/terms], changed(term))
		}
		before := all(t, s, history.Query{})
		newestFirst := func(a, b history.Entry) int { return b.Start.Compare(a.Start) }
		if len(before) != terms || !slices.IsSortedFunc(before, newestFirst) {
			t.Fatalf("%d terms, want %d, newest first", len(before), terms)
		}
		var got []history.Entry
		for q, n := (history.Query{Limit: limit}), 0; ; n++ {
			page, err := s.Terms(q)
			if err != nil {
				t.Fatal(err)
			}
			if want := min(limit, terms-len(got)); len(page.Terms) != want {
				t.Fatalf("limit %d: page %d has %d terms, want %d", limit, n, len(page.Terms), want)
			}
			got = append(got, page.Terms...)
			if q.Cursor = page.Next; q.Cursor == "" {
				break
			}
			s.Record("asia", changed(ended(100+n, 200+n, 1), open(300+n, 2)))
			s.Record("us", changed(before[0].Term)) // a known term
		}
		same(t, "terms over all pages", got, before)
	}
}

func TestTermsReturnsWhatTheQuerySelects(t *testing.T) {
	s, _ := openStore(t, "")
	elsewhere := ended(25, 35, 4)
	elsewhere.Datname = "second"
	s.Record("eu", changed(ended(0, 10, 1), ended(10, 20, 2), of("migration", ended(20, 30, 3)), elsewhere))
	s.Record("us", changed(ended(5, 40, 5), open(40, 6)))
	at := func(second int) time.Time { return day().Add(time.Duration(second) * time.Second) }
	for name, test := range map[string]struct {
		q    history.Query
		pids []uint32
	}{
		"everything":              {history.Query{}, []uint32{6, 4, 3, 2, 5, 1}},
		"before the year 1":       {history.Query{To: time.Time{}.Add(-1)}, nil},
		"a target":                {history.Query{Target: "us"}, []uint32{6, 5}},
		"part of a target's name": {history.Query{Target: "u"}, nil},
		"a database":              {history.Query{Datname: "second"}, []uint32{4}},
		"a lock":                  {history.Query{Lock: "migration"}, []uint32{3}},
		"all three": {
			history.Query{Target: "eu", Datname: "plexsphere", Lock: "background-leader"}, []uint32{2, 1},
		},
		"from the end of one":               {history.Query{From: at(10)}, []uint32{6, 4, 3, 2, 5}},
		"from just before its end":          {history.Query{From: at(10).Add(-1)}, []uint32{6, 4, 3, 2, 5, 1}},
		"to the start of one":               {history.Query{To: at(10)}, []uint32{5, 1}},
		"to just after its start":           {history.Query{To: at(10).Add(1)}, []uint32{2, 5, 1}},
		"a moment in the midst":             {history.Query{From: at(12), To: at(12).Add(1)}, []uint32{2, 5}},
		"a moment of no length":             {history.Query{From: at(12), To: at(12)}, []uint32{2, 5}},
		"before everything":                 {history.Query{To: at(0)}, nil},
		"after everything but the open one": {history.Query{From: at(50)}, []uint32{6}},
		"the future":                        {history.Query{From: time.Now().Add(time.Hour)}, nil},
		"a target in a range":               {history.Query{Target: "eu", From: at(15), To: at(21)}, []uint32{3, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, test.q.Limit = range []int{0, 1, 2} {
				var pids []uint32
				for _, e := range all(t, s, test.q) {
					pids = append(pids, e.Holder.PID)
				}
				same(t, "pids", pids, test.pids)
			}
		})
	}
	if _, err := s.Terms(history.Query{From: at(1), To: at(0)}); !errors.Is(err, history.ErrBadRange) {
		t.Errorf("a reversed range: %v, want ErrBadRange", err)
	}
}

func TestDefaultLimitIs100(t *testing.T) {
	s, _ := openStore(t, "")
	for i := range 101 {
		s.Record("eu", changed(open(i, 1)))
	}
	page, err := s.Terms(history.Query{})
	if err != nil || len(page.Terms) != 100 || page.Next == "" {
		t.Errorf("%d terms, next %q, %v; want 100 and a next page", len(page.Terms), page.Next, err)
	}
}

// A client can send any cursor.
func FuzzCursor(f *testing.F) {
	s, _ := openStore(f, "")
	var terms []lockwatch.Term
	for i := range 20 {
		terms = append(terms, of(fmt.Sprint("lock ", i%3, "\n"), open(i/2, uint32(i))))
	}
	s.Record("eu", changed(terms...))
	page, err := s.Terms(history.Query{Limit: 3})
	if err != nil {
		f.Fatal(err)
	}
	for _, cursor := range []string{
		"!", "A", "AAAA", page.Next + "A", page.Next + "AAAA", page.Next[:len(page.Next)-4], page.Next + "=",
		" " + page.Next, page.Next + "\n",
	} {
		if _, err := s.Terms(history.Query{Cursor: cursor}); !errors.Is(err, history.ErrBadCursor) {
			f.Errorf("cursor %q: %v, want ErrBadCursor", cursor, err)
		}
		f.Add(cursor)
	}
	f.Add(page.Next)
	f.Fuzz(func(t *testing.T, cursor string) {
		page, err := s.Terms(history.Query{Cursor: cursor})
		if err != nil && !errors.Is(err, history.ErrBadCursor) {
			t.Errorf("cursor %q: %v", cursor, err)
		}
		if len(page.Terms) > 20 || page.Next != "" {
			t.Errorf("cursor %q: %d terms, next %q", cursor, len(page.Terms), page.Next)
		}
	})
}

// The terms of a lock can overlap, so one that began early can be selected while later ones are not.
func TestEachPageHasTheTermsThatOverlapThePeriod(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	s, _ := openStore(t, "")
	var terms []lockwatch.Term // newest first
	for start := 300; start > 0; start-- {
		terms = append(terms, of(fmt.Sprint(r.IntN(7)), ended(start, start+1+r.IntN(2)*r.IntN(200), 1)))
	}
	s.Record("eu", changed(terms...))
	for range 50 {
		q := history.Query{From: day().Add(time.Duration(r.IntN(400)) * time.Second), Limit: 1 + r.IntN(20)}
		q.To = q.From.Add(time.Duration(r.IntN(100)) * time.Second)
		want := slices.DeleteFunc(slices.Clone(terms), func(t lockwatch.Term) bool {
			return !t.Start.Before(q.To) || !t.End.After(q.From)
		})
		if got := all(t, s, q); !reflect.DeepEqual(got, eu(want...)) {
			t.Errorf("%+v: got %d terms, which are not the %d of the period in their order", q, len(got), len(want))
		}
	}
}

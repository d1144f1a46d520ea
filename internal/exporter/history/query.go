package history

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"time"
)

// defaultLimit is the maximum number of terms on a page if Query.Limit is zero.
const defaultLimit = 100

// Errors for invalid queries.
var (
	ErrBadCursor = errors.New("not the cursor of a page")
	ErrBadRange  = errors.New("the period ends before it begins")
)

// Query selects terms. The zero value selects all terms.
type Query struct {
	Target, Datname, Lock string // empty means any
	// From and To select terms that overlap this period. An open term lasts until now. If From and To are equal, they
	// select the terms at that moment. Zero means no limit.
	From, To time.Time
	// Limit is the maximum number of terms on a page. Zero means 100.
	Limit int
	// Cursor is Page.Next of the previous page. Empty means the first page.
	Cursor string
}

// Page is a part of the selected terms.
type Page struct {
	Terms []Entry // newest first, from all targets
	Next  string  // cursor of the next page; empty on the last page
}

// Terms returns one page of the selected terms. It returns [ErrBadCursor] or [ErrBadRange] if the query is invalid. If
// you follow Next, you get each term exactly once, even if terms are added meanwhile.
func (s *Store) Terms(q Query) (Page, error) {
	if !q.From.IsZero() && !q.To.IsZero() && q.To.Before(q.From) {
		return Page{}, ErrBadRange
	}
	last, ok := parseCursor(q.Cursor) // last term of the previous page
	if !ok && q.Cursor != "" {
		return Page{}, ErrBadCursor
	}
	limit, now := cmp.Or(q.Limit, defaultLimit), time.Now()
	var found []*Entry
	s.mu.RLock()
	for lock, terms := range s.terms {
		if !q.matches(lock) {
			continue
		}
		enough := len(found) + limit + 1 // one more than the limit, to know if there is another page
		for _, e := range slices.Backward(terms) {
			if len(found) == enough {
				break
			}
			if (!ok || e.ID().compare(last) < 0) && q.overlaps(e, now) {
				found = append(found, e)
			}
		}
	}
	s.mu.RUnlock()
	slices.SortFunc(found, func(a, b *Entry) int { return byID(b, a) })
	var page Page
	for i, e := range found {
		if i == limit {
			page.Next = found[i-1].ID().cursor()
			break
		}
		page.Terms = append(page.Terms, *e)
	}
	return page, nil
}

func (q Query) matches(l lockID) bool {
	return (q.Target == "" || q.Target == l.target) && (q.Datname == "" || q.Datname == l.datname) &&
		(q.Lock == "" || q.Lock == l.name)
}

func (q Query) overlaps(e *Entry, now time.Time) bool {
	return (q.To.IsZero() || e.Start.Before(q.To)) && (q.From.IsZero() || cmp.Or(e.End, now).After(q.From))
}

// cursor encodes the ID as text.
func (id ID) cursor() string {
	text, _ := json.Marshal(id) // a time that JSON cannot represent is never in the history
	return base64.RawURLEncoding.EncodeToString(text)
}

// parseCursor decodes a cursor. It returns false if the text is not a cursor.
func parseCursor(cursor string) (id ID, ok bool) {
	text, err := base64.RawURLEncoding.DecodeString(cursor)
	if id, ok := parseBoltKey(text); ok && err == nil && !json.Valid(text) { // from an exporter that used bbolt
		return id, true
	}
	_ = json.Unmarshal(text, &id)
	return id, id.cursor() == cursor
}

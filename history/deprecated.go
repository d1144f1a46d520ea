// Package history stores terms in memory or in a file. It opens the files of all releases, and writes JSON lines.
// Goroutines may share everything in it.
//
// Deprecated: Run leader-exporter with --history.path, and read /api/v1/terms or the file.
package history

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"slices"
	"sync/atomic"
	"time"

	current "github.com/plexsphere/leader-exporter/internal/exporter/history"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// The defaults of [Config].
const (
	DefaultRetention = 90 * 24 * time.Hour
	DefaultMaxTerms  = 100_000
)

// Errors for invalid queries.
var (
	ErrBadCursor = current.ErrBadCursor
	ErrBadRange  = current.ErrBadRange
)

var (
	errClosed   = fmt.Errorf("history: %w", fs.ErrClosed)
	errReadOnly = errors.New("history: opened only for reading")
)

// Config configures a [Store]. All fields are optional.
type Config struct {
	Path      string        // of the file; empty keeps the terms in memory
	Retention time.Duration // for Store.Expire
	MaxTerms  int           // up to 500,000; beyond it, the locks with the most terms lose their oldest ones
	Logger    *slog.Logger
}

// Query selects terms by Target, Datname, Lock, From and To. With Gaps, the time up to the next term counts too. Its
// Limit is 100 by default, and at most 1,000. Its Cursor is Next of the previous page.
type Query current.Query

// Page is a part of the selected terms.
type Page struct {
	Terms []Entry // newest first
	Next  string  // empty on the last page
}

// Entry is a term with its target.
type Entry struct {
	Target string
	lockwatch.Term
}

// Store is an open history.
type Store struct {
	link
	terms      current.Synchronous
	path       string
	retention  time.Duration
	isReadOnly bool
	isClosed   atomic.Bool
}

// link gives package api the gaps of the terms.
type link = current.Link

// Open opens or creates a history. It converts a bbolt database, and keeps the original next to it. It fails if the
// file is damaged, or if another writer still has it after a second.
func Open(cfg Config) (*Store, error) {
	s := &Store{path: cfg.Path, retention: cmp.Or(max(0, cfg.Retention), DefaultRetention)}
	s.terms.Store = current.Open(current.Config{
		Path: cfg.Path, MaxTerms: max(0, cfg.MaxTerms), Logger: cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler)),
	})
	s.link = current.NewLink(s.terms.Store)
	if err := s.terms.Sync(); err != nil {
		_ = s.Close() // has the same error
		return nil, s.wrap("open", err)
	}
	return s, nil
}

// OpenReadOnly reads the terms that a file has now.
func OpenReadOnly(path string) (_ *Store, err error) {
	s := &Store{path: path, isReadOnly: true}
	if s.terms.Store, err = current.Read(path); err != nil {
		return nil, s.wrap("open", err)
	}
	s.link = current.NewLink(s.terms.Store)
	return s, nil
}

// Put adds or updates terms of a target. They are all on the disk when it returns nil. After an error, none is.
func (s *Store) Put(target string, terms ...lockwatch.Term) error {
	if len(terms) == 0 {
		return nil
	}
	if err := s.checkWritable(); err != nil {
		return err
	}
	entries := make([]*current.Entry, len(terms))
	for i, t := range terms {
		entries[i] = &current.Entry{Target: target, Term: current.FromDeprecated(t)}
	}
	return s.wrap("put terms in", s.terms.Put(entries))
}

// Expire removes the terms whose Retention has passed at that time, and returns their number.
func (s *Store) Expire(now time.Time) (int, error) {
	if err := s.checkWritable(); err != nil {
		return 0, err
	}
	removed, err := s.terms.Expire(now.Add(-s.retention))
	return removed, s.wrap("expire terms of", err)
}

// Terms returns one page of the selected terms.
func (s *Store) Terms(q Query) (Page, error) {
	q.Limit = min(max(0, q.Limit), 1000)
	return s.page(q)
}

// OpenTerms returns the terms without an End, sorted by target and start.
func (s *Store) OpenTerms() (open []Entry, err error) {
	all, err := s.page(Query{Limit: math.MaxInt / 2})
	for _, e := range slices.Backward(all.Terms) {
		if e.End.IsZero() {
			open = append(open, e)
		}
	}
	slices.SortStableFunc(open, func(a, b Entry) int { return cmp.Compare(a.Target, b.Target) })
	return open, err
}

// Close releases the file. After that, Close does nothing and the other methods fail.
func (s *Store) Close() error {
	if s.isClosed.Swap(true) || s.isReadOnly {
		return nil
	}
	return s.wrap("close", s.terms.Close())
}

func (s *Store) page(q Query) (Page, error) {
	if s.isClosed.Load() {
		return Page{}, errClosed
	}
	found, err := s.terms.Terms(current.Query(q))
	page := Page{Next: found.Next}
	for _, e := range found.Terms {
		page.Terms = append(page.Terms, Entry{e.Target, withDeprecated(e.Term)})
	}
	return page, s.wrap("read terms of", err)
}

func withDeprecated(t lockwatch.Term) lockwatch.Term {
	t.After, t.Holder.TermStart, t.Holder.HeartbeatAge = t.StartedAfter, t.Start, -1
	return t
}

func (s *Store) checkWritable() error {
	if s.isClosed.Load() {
		return errClosed
	}
	if s.isReadOnly {
		return errReadOnly
	}
	return nil
}

func (s *Store) wrap(action string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("history: %s %s: %w", action, cmp.Or(s.path, "memory"), err)
}

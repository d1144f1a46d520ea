package history

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Synchronous is a Store whose caller decides when terms are saved and removed. Only the public package history, which
// is deprecated, may use it.
type Synchronous struct{ *Store }

// Link lets a type of the public package history embed a Store without getting its methods.
type Link struct{ store *Store }

// NewLink returns a Link to the Store.
func NewLink(s *Store) Link { return Link{s} }

func (l Link) linked() *Store { return l.store }

// RestoreGaps adds the gaps to terms that came through the public package history, whose entries have none. It does
// nothing unless their source embeds a [Link].
func RestoreGaps(source any, terms []Entry) {
	link, ok := source.(interface{ linked() *Store })
	if !ok {
		return
	}

	s := link.linked()
	s.mu.RLock()
	defer s.mu.RUnlock()

	for i := range terms {
		if known, _ := (poll{store: s, target: terms[i].Target}).find(&terms[i].Term); known != nil {
			terms[i].Gaps = known.entry().Gaps
		}
	}
}

// Sync saves all changes, and waits for the disk.
func (s Synchronous) Sync() error {
	s.queueGrown()
	err := s.save()
	if errors.Is(err, errInUse) {
		time.Sleep(time.Second)
		err = s.save()
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.evict() // the file can still have terms that were evicted before
	return err
}

// Put saves terms, and then adds them. After an error, it has done neither.
func (s Synchronous) Put(entries []*Entry) error {
	records := make([]*record, len(entries))
	for i, e := range entries {
		records[i] = newRecord(e)
		if _, ok := formatLine(e); !ok {
			return fmt.Errorf("the term that starts at %v has an invalid time, or its names are too long", e.Start)
		}
	}

	s.disk.Lock()
	defer s.disk.Unlock()

	if err := s.write(); err != nil {
		return err
	}

	if s.cfg.Path != "" {
		before, err := os.Stat(s.cfg.Path)
		if err == nil {
			err = writeFile(s.cfg.Path, 0, lines(records))
			if err != nil {
				_ = os.Truncate(s.cfg.Path, before.Size()) // otherwise the next write repairs the file
			}
		}

		s.appendsLeft -= len(entries)
		if err != nil {
			s.appendsLeft = 0
			return err
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	for _, r := range records {
		s.put(r)
	}
	s.evict()

	return nil
}

// Expire removes the terms that are over at the cutoff, also from the file, and returns their number.
func (s Synchronous) Expire(cutoff time.Time) (int, error) {
	s.disk.Lock()
	defer s.disk.Unlock()
	removed := s.removeBefore(cutoff)
	if removed > 0 {
		s.appendsLeft = 0
	}
	return removed, s.write()
}

// FromDeprecated returns a term whose start is in today's fields. An older program sets only the deprecated ones.
func FromDeprecated(t lockwatch.Term) lockwatch.Term {
	if !t.Holder.TermStart.IsZero() {
		t.StartedAfter = t.After
		t.Start = t.Holder.TermStart
	}
	return t
}

// SnapshotFromDeprecated applies [FromDeprecated] to a copy of a snapshot.
func SnapshotFromDeprecated(s lockwatch.Snapshot) lockwatch.Snapshot {
	s.Changes = slices.Clone(s.Changes)
	s.Locks = slices.Clone(s.Locks)

	for i, t := range s.Changes {
		s.Changes[i] = FromDeprecated(t)
	}
	for i, state := range s.Locks {
		if state.Term != nil {
			s.Locks[i].Term = new(FromDeprecated(*state.Term))
		}
	}

	return s
}

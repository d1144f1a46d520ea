package history

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"syscall"
	"time"
)

// maxOutdated is how many outdated lines the file can have, in addition to one per term.
const maxOutdated = 1000

var (
	errSlow  = fmt.Errorf("reading or writing the file takes longer than %v", saveTimeout)
	errInUse = errors.New("another exporter uses the file; saving starts when it is free")

	errLockedBolt = errors.New("an older exporter has locked the file")
	errFixedBolt  = errors.New("converting the file needs a writable folder once")
)

// run saves changes until ctx ends, and once more after that.
func (s *Store) run(ctx context.Context) {
	defer close(s.done)
	defer func() {
		s.disk.Lock()
		defer s.disk.Unlock()
		s.lock.release()
	}()

	minute := time.NewTicker(time.Minute)
	defer minute.Stop()
	second := time.NewTicker(time.Second)
	defer second.Stop()

	for {
		s.expire()

		changed := s.changed
		var retry <-chan time.Time
		err := s.save()
		if err != nil {
			changed = nil // try again in a minute, not at the next change
		}
		if errors.Is(err, errInUse) {
			retry = second.C // during a rollout, the other exporter stops soon
		}

		select {
		case <-changed:
		case <-retry:
		case now := <-minute.C:
			if !s.appendsOnly.Load() || now.UTC().Minute() == 0 { // a file that cannot shrink should grow slowly
				s.queueGrown()
			}
		case <-ctx.Done():
			s.queueGrown()
			_ = s.save() // an error is in the log
			return
		}
	}
}

// queueGrown adds the terms to the changes that polls have only made longer.
func (s *Store) queueGrown() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id := range s.grown {
		if r, _ := search(s.terms.get(id.lock.Value()), id); r != nil {
			s.unsaved = append(s.unsaved, r)
		}
	}
	clear(s.grown)
}

// save writes the changes to the file, and reports the result.
func (s *Store) save() error {
	s.disk.Lock()
	defer s.disk.Unlock()
	slow := time.AfterFunc(saveTimeout, func() { s.report(errSlow) })
	err := s.write()
	slow.Stop()
	s.report(err)
	return err
}

// report stores the result of a save for [Store.Err]. It logs when saving fails, and when it works again.
func (s *Store) report(err error) {
	if errno := syscall.Errno(0); errors.As(err, &errno) {
		err = errno // the error is public, so it must not contain the path
	}

	s.mu.Lock()
	before := s.err
	s.err = err
	s.mu.Unlock()

	ctx := context.Background()
	file := slog.String("file", s.cfg.Path)
	switch {
	case err == nil && before != nil:
		s.cfg.Logger.InfoContext(ctx, "history saved again", file)
	case err != nil && (before == nil || before.Error() != err.Error()):
		s.cfg.Logger.WarnContext(ctx, "history not saved, keeping terms in memory", file, slog.Any("error", err))
	}
}

// write appends the changes to the file, or replaces the file by a new one with all terms. The caller holds disk.
func (s *Store) write() (err error) {
	s.mu.Lock()
	entries := s.unsaved
	s.unsaved = nil
	s.mu.Unlock()

	if s.cfg.Path == "" {
		return nil
	}

	if !s.lock.isHeld() {
		if err := s.load(); err != nil {
			return err
		}
	}

	s.appendsLeft -= len(entries)
	if s.appendsLeft <= 0 || time.Since(s.replacedAt) > 24*time.Hour {
		entries = s.takeAll()
		err = s.writeAll(entries)
		s.appendsLeft = len(entries) + maxOutdated
		s.replacedAt = time.Now()
	} else if len(entries) > 0 {
		err = writeFile(s.cfg.Path, 0, lines(entries))
	}

	if err != nil {
		s.appendsLeft = 0 // the file lacks these changes, and its last line can be incomplete
	}
	return err
}

// writeAll replaces the file. If the folder does not allow that or has no room, it appends what the file lacks.
func (s *Store) writeAll(entries []*record) error {
	ctx := context.Background()
	file := slog.String("file", s.cfg.Path)

	original, err := keepOriginal(s.cfg.Path)
	if err == nil {
		err = s.replace(entries)
	}

	switch {
	case original != "" && isFixed(err):
		return errFixedBolt
	case original != "" && err == nil:
		s.cfg.Logger.InfoContext(ctx, "history converted", file, slog.String("original", original))
	case isFixed(err):
		return s.appendInstead(entries, "make its folder writable")
	case original == "" && isFull(err) && s.appendInstead(entries, "its volume needs room for a second copy") == nil:
		return nil
	}

	s.appendsOnly.Store(false)
	return err
}

// replace replaces the file, but only once its damaged lines have a copy. That copy comes last, so that it takes no
// room from a file that has to grow instead.
func (s *Store) replace(entries []*record) error {
	var damaged string
	err := s.lock.replace(s.cfg.Path, func(w io.Writer) (err error) {
		err = lines(entries)(w)
		if err == nil && s.hasDamage {
			damaged, err = keepDamaged(s.cfg.Path)
		}
		return err
	})
	if err != nil {
		return err
	}

	s.hasDamage = false
	if damaged != "" {
		s.cfg.Logger.InfoContext(context.Background(), "damaged lines of the history moved",
			slog.String("file", s.cfg.Path), slog.String("to", damaged))
	}
	return nil
}

// appendInstead appends what the file lacks, and warns once that the file can no longer shrink.
func (s *Store) appendInstead(entries []*record, mend string) error {
	if err := appendMissing(s.cfg.Path, entries); err != nil {
		return err
	}

	if hasWarned := s.appendsOnly.Swap(true); !hasWarned {
		s.cfg.Logger.WarnContext(context.Background(), "history cannot be replaced, so it keeps growing",
			slog.String("file", s.cfg.Path), slog.String("hint", mend))
	}
	return nil
}

// takeAll returns all terms, oldest first, and clears the list of unsaved changes.
func (s *Store) takeAll() []*record {
	s.mu.Lock()
	s.unsaved = nil
	var all []*record
	for _, terms := range s.terms.all() {
		all = append(all, terms...)
	}
	s.mu.Unlock()
	slices.SortFunc(all, byID)
	return all
}

// load locks the file and reads its terms. If another exporter has locked the file, the first call still reads it, to
// show earlier terms.
func (s *Store) load() error {
	err := s.lock.take(s.cfg.Path)
	if err != nil && s.loaded == nil {
		return err
	}

	terms, readErr := readFile(s.cfg.Path)
	s.merge(terms)
	if s.loaded != nil {
		close(s.loaded)
		s.loaded = nil
	}

	if err == nil && IsSkipped(readErr) {
		s.hasDamage = true
		s.cfg.Logger.WarnContext(context.Background(), "history has damaged lines, keeping all others",
			slog.String("file", s.cfg.Path), slog.Any("error", readErr))
		return nil
	}
	if err != nil || readErr == nil || errors.Is(readErr, fs.ErrNotExist) {
		return err
	}

	s.lock.release()
	if errors.Is(readErr, errLockedBolt) {
		return errInUse
	}
	return fmt.Errorf("%w: use another file, or move this one away", readErr)
}

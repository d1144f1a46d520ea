package history

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/plexsphere/leader-exporter/lockwatch"
)

const (
	// maxTerms is the default of Config.MaxTerms.
	maxTerms = 100_000
	// loadTimeout limits how long Open waits for the file. Reading maxTerms takes 0.7 s of CPU time, and a container may
	// have only a tenth of a CPU.
	loadTimeout = 15 * time.Second
	// saveTimeout limits how long Close waits for the disk. A disk that takes longer counts as slow.
	saveTimeout = 5 * time.Second
)

// Config configures a [Store]. The zero value keeps terms in memory only, without an age limit.
type Config struct {
	// Path is the path of the file. If it is empty, terms are kept in memory only. A new file is readable only by
	// its owner.
	Path string
	// Retention is how long to keep a term after its end, or after it was last seen. Zero means no limit.
	Retention time.Duration
	// MaxTerms is the maximum number of terms. Zero means 100,000, and more than 500,000 are not possible.
	MaxTerms int
	// Logger is required if Path is set.
	Logger *slog.Logger
}

// Store is a history of terms. Goroutines may share it. Only Open and Close wait for the disk.
type Store struct {
	cfg     Config
	changed chan struct{} // wakes up run
	stop    context.CancelFunc
	done    chan struct{} // closed when run returns

	appendsOnly atomic.Bool // the file cannot be replaced

	mu        sync.RWMutex // guards the fields below; never held during disk access
	terms     index
	unsaved   []*record                // changes that are not in the file yet
	grown     map[recordID]bool        // terms with further changes, which are saved every minute
	inherited map[recordID]bool        // terms that no watcher knows, because another exporter has saved or split them
	intervals map[string]time.Duration // between the polls of each target
	err       error                    // why changes are not in the file

	disk        sync.Mutex    // guards the file and the fields below
	loaded      chan struct{} // closed and set to nil when the file has been read
	lock        fileLock
	hasDamage   bool      // the file has lines that could not be read, so memory lacks them
	appendsLeft int       // number of lines that can be appended before the file must be replaced
	replacedAt  time.Time // when the file was last replaced
}

// Entry is a term with its target and its gaps.
type Entry struct {
	Target string
	lockwatch.Term
	// Gaps are the periods in which the holder did not lead, and those up to the next term, oldest first. The first term
	// of a lock also has the gap before it. Nil differs from empty: see [Entry.HasRecordedGaps].
	Gaps []Gap
}

// HasRecordedGaps reports whether Gaps tells when the holder did not lead, even if it is empty. It is false if the term
// comes from a line without gaps. [Presume] then stands in for them.
func (e *Entry) HasRecordedGaps() bool { return e.Gaps != nil }

// noGapsYet returns the Gaps of a term for which they are recorded, but that has had none.
func noGapsYet() []Gap { return []Gap{} }

// ID identifies a term among the terms of all targets. You can compare IDs with ==.
type ID struct {
	lockwatch.TermID
	Target string
}

// ID returns the identity of the term. It stays the same when later polls see the term again.
func (e Entry) ID() ID { return ID{e.Term.ID(), e.Target} }

func (id ID) compare(other ID) int {
	return cmp.Or(id.Compare(other.TermID), cmp.Compare(id.Target, other.Target))
}

// Open returns a Store with the terms of the file. If the file cannot be used, the Store keeps terms in memory. The log
// and [Store.Err] have the reason. The Store tries again every minute, or every second if another exporter uses the
// file. Call [Store.Close] when you no longer need it.
func Open(cfg Config) *Store {
	ctx, stop := context.WithCancel(context.Background())
	loaded := make(chan struct{})
	s := &Store{
		cfg: cfg, changed: make(chan struct{}, 1), stop: stop, done: make(chan struct{}), loaded: loaded,
		terms: newIndex(), grown: make(map[recordID]bool), inherited: make(map[recordID]bool),
		intervals: make(map[string]time.Duration),
	}

	go s.run(ctx)
	if cfg.Path != "" {
		_ = waitForDisk(loaded, loadTimeout) // a timeout is already in the log
	}

	return s
}

// Read returns a Store with the terms of a file, even if an exporter is writing to it. The Store needs no Close.
func Read(path string) (*Store, error) {
	s := &Store{terms: newIndex(), inherited: make(map[recordID]bool)}
	terms, err := readFile(path)
	s.merge(terms)
	return s, err
}

// Close saves all changes. It returns an error if that takes more than 5 seconds or fails.
func (s *Store) Close() error {
	s.stop()
	return cmp.Or(waitForDisk(s.done, saveTimeout), s.Err())
}

// Err returns the reason why changes are not in the file. It does not contain the path. Err returns nil if the file is
// up to date, or if the Store has none.
func (s *Store) Err() error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.err
}

// OpenTerms returns the terms of the target that have no End.
func (s *Store) OpenTerms(target string) (open []lockwatch.Term) {
	s.mu.RLock()
	defer s.mu.RUnlock()

	for _, terms := range s.terms.byTarget[target] {
		for _, r := range terms {
			if r.isOpen() {
				open = append(open, r.entry().Term)
			}
		}
	}

	return open
}

// put adds or replaces a term, and returns it. The caller holds mu.
func (s *Store) put(r *record) *record {
	lock := r.lock.Value()
	terms := s.terms.get(lock)
	if i, found := slices.BinarySearchFunc(terms, r, byID); found {
		terms[i] = r
	} else {
		s.terms.set(lock, slices.Insert(terms, i, r))
	}
	return r
}

// limit returns the maximum number of terms.
func (s *Store) limit() int { return min(cmp.Or(s.cfg.MaxTerms, maxTerms), maxFileTerms/2) }

// evict removes terms if there are more than the limit. It removes the oldest terms of the locks that have the most.
// Each lock keeps at least one term, unless there are even more locks. The caller holds mu.
func (s *Store) evict() {
	var counts []int // of each lock
	for _, terms := range s.terms.all() {
		counts = append(counts, len(terms))
	}

	tooMany := func(perLock int) bool {
		total := 0
		for _, count := range counts {
			total += min(count, perLock)
		}
		return total > s.limit()
	}
	if !tooMany(math.MaxInt) {
		return
	}

	perLock := max(1, sort.Search(s.limit(), func(n int) bool { return tooMany(n + 1) }))
	locks := len(counts)
	for lock, terms := range s.terms.all() {
		if locks > s.limit() {
			s.terms.set(lock, nil)
			locks--
		} else if len(terms) > perLock {
			s.terms.set(lock, slices.Delete(terms, 0, len(terms)-perLock))
		}
	}
}

// expire removes the terms whose Retention has passed.
func (s *Store) expire() {
	if s.cfg.Retention == 0 {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	first := newInstant(time.Now().Add(-s.cfg.Retention))
	for lock, terms := range s.terms.all() {
		s.terms.set(lock, slices.DeleteFunc(terms, func(r *record) bool { return r.until().before(first) }))
	}
}

// waitForDisk waits until done is closed. It returns errSlow after the timeout.
func waitForDisk(done <-chan struct{}, timeout time.Duration) error {
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-done:
		return nil
	case <-timer.C:
		return errSlow
	}
}

package testapp

import (
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"
)

// Store is outside the database. It rejects a write whose fence is lower than that of an earlier one. It is safe for
// concurrent use.
type Store struct {
	mu     sync.Mutex // guards writes
	writes []Write
}

// Write is a write that the store has accepted. It is the last step of the job, so the job has succeeded.
type Write struct {
	At      time.Time
	Replica string
	Fence   uint64
}

func (s *Store) write(w http.ResponseWriter, r *http.Request) {
	fence, err := strconv.ParseUint(r.PathValue("fence"), 10, 64)
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case err != nil:
		w.WriteHeader(http.StatusBadRequest)
	case fence < s.lastLocked().Fence:
		w.WriteHeader(http.StatusConflict)
	default:
		s.writes = append(s.writes, Write{At: time.Now(), Replica: r.PathValue("replica"), Fence: fence})
	}
}

// Last returns the last write, or the zero value.
func (s *Store) Last() Write {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lastLocked()
}

func (s *Store) lastLocked() Write {
	if len(s.writes) == 0 {
		return Write{}
	}
	return s.writes[len(s.writes)-1]
}

// First returns the first write that matches, if there is one.
func (s *Store) First(matches func(Write) bool) (Write, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.IndexFunc(s.writes, matches); i >= 0 {
		return s.writes[i], true
	}
	return Write{}, false
}

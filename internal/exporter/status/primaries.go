package status

import (
	"maps"
	"sync"
	"time"

	"github.com/plexsphere/leader-exporter/lockwatch"
)

// primaryMemory is how long BackgroundLeaderOnOldPrimary remembers a newer primary.
const primaryMemory = 6 * time.Hour

// Primaries remembers the timelines on which the polls of a target have found a primary. The zero value is ready for
// use, and goroutines may share it.
type Primaries struct {
	mu       sync.Mutex
	lastSeen map[lockwatch.Timeline]time.Time
}

// Note records the timeline of a new snapshot.
func (p *Primaries) Note(s lockwatch.Snapshot) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.lastSeen == nil {
		p.lastSeen = make(map[lockwatch.Timeline]time.Time)
	}
	maps.DeleteFunc(p.lastSeen, func(_ lockwatch.Timeline, at time.Time) bool { return s.At.Sub(at) > primaryMemory })

	for i := range s.Locks {
		if state := &s.Locks[i]; state.Known && state.Timeline.ID != 0 {
			p.lastSeen[state.Timeline] = s.At
			return
		}
	}
}

// Timelines returns those that polls have seen within six hours. It returns none for a nil pointer.
func (p *Primaries) Timelines() (seen []lockwatch.Timeline) {
	if p == nil {
		return nil
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	for timeline := range p.lastSeen {
		seen = append(seen, timeline)
	}
	return seen
}

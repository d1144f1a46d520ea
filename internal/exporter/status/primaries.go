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
	mu        sync.Mutex
	lastSeen  map[lockwatch.Timeline]time.Time
	standbyAt time.Time // when a poll last found a standby
}

// Note records the timeline of a new snapshot.
func (p *Primaries) Note(s lockwatch.Snapshot) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.lastSeen == nil {
		p.lastSeen = make(map[lockwatch.Timeline]time.Time)
	}
	maps.DeleteFunc(p.lastSeen, func(_ lockwatch.Timeline, at time.Time) bool { return s.At.Sub(at) > primaryMemory })

	if s.Err == nil && s.InRecovery {
		p.standbyAt = s.At
	}

	for i := range s.Locks {
		if state := &s.Locks[i]; state.Known && state.Timeline.ID != 0 {
			p.lastSeen[state.Timeline] = s.At
			return
		}
	}
}

// Newest returns the highest timeline of a cluster that polls have seen within six hours. sinceStandby leaves out what
// they saw before the target was last a standby. Both are 0 for a nil pointer.
func (p *Primaries) Newest(cluster int64) (seen, sinceStandby uint32) {
	if p == nil {
		return 0, 0
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	for timeline, at := range p.lastSeen {
		if timeline.SystemIdentifier != cluster {
			continue
		}

		seen = max(seen, timeline.ID)
		if at.After(p.standbyAt) {
			sinceStandby = max(sinceStandby, timeline.ID)
		}
	}
	return seen, sinceStandby
}

package plugin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/grafana/grafana-plugin-sdk-go/data"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/exporter"
)

// States in a timeline, besides the names of lock holders.
const (
	noLeader     = "no leader"
	several      = "several holders"
	stateUnknown = "unknown"
)

// maxMissedPolls is how many polls may be missing before the state counts as unknown. The exporter uses the same
// number.
const maxMissedPolls = 3

// lockID identifies a lock in a database of a target.
type lockID struct{ target, datname, lock string }

func (id lockID) String() string { return id.target + " / " + id.datname + " / " + id.lock }

// lockTimeline is the timeline of one lock.
type lockTimeline struct {
	id      lockID
	before  *exporter.Term  // the last term that ended before the range, or nil
	terms   []exporter.Term // oldest first
	lock    *exporter.Lock  // nil if the lock is no longer watched
	target  *exporter.Target
	changes []stateChange
	from    time.Time
	to      time.Time // the end of the range, or now
	free    bool      // the last state is noLeader
}

// stateChange is the start of a state.
type stateChange struct {
	at    time.Time
	state string
}

func (d *Datasource) timeline(ctx context.Context, q query) (data.Frames, error) {
	from, to := q.TimeRange.From, q.TimeRange.To
	terms, cut, err := d.exporter.Terms(ctx, q.Filter, from, to, q.limit(defaultSegments))
	if err != nil {
		return nil, err
	}
	answer, err := d.exporter.Locks(ctx, q.Filter)
	if err != nil {
		return nil, err
	}
	lines := timelines(terms, answer, from, earlier(to, time.Now()))
	if !cut {
		d.findBefore(ctx, lines)
	}
	frames, colors := make(data.Frames, 0, len(lines)), newStateColors()
	earliest := false
	for _, line := range lines {
		line.build()
		earliest = earliest || (len(line.changes) > 0 && line.changes[0].state == stateUnknown)
		frame := line.frame(colors)
		frame.Meta.ExecutedQueryString = q.executedQuery("api/v1/terms")
		frames = append(frames, frame)
	}
	if len(frames) == 0 {
		frames = append(frames, data.NewFrame("timeline", data.NewField("time", nil, []time.Time{}),
			data.NewField("leader", nil, []*string{})))
		frames[0].Meta = &data.FrameMeta{}
	}
	if cut {
		frames[0].AppendNotices(truncatedNotice(len(terms)))
	}
	if earliest {
		frames[0].AppendNotices(data.Notice{Severity: data.NoticeSeverityInfo, Text: "The exporter has no data for the " +
			"start of the time range. It is shown as unknown."})
	}
	return frames, nil
}

// timelines groups the terms and the current state by lock.
func timelines(terms []exporter.Term, answer exporter.Locks, from, to time.Time) []*lockTimeline {
	lines := make(map[lockID]*lockTimeline)
	line := func(id lockID) *lockTimeline {
		if lines[id] == nil {
			lines[id] = &lockTimeline{id: id, from: from, to: to}
		}
		return lines[id]
	}
	for _, term := range slices.Backward(terms) {
		l := line(lockID{term.Target, term.Datname, term.Lock})
		l.terms = append(l.terms, term)
	}
	for i, lock := range answer.Locks {
		if lock.Datname != "" { // without a database, the state is unknown
			line(lockID{lock.Target, lock.Datname, lock.Lock}).lock = &answer.Locks[i]
		}
	}
	sorted := make([]*lockTimeline, 0, len(lines))
	for _, l := range lines {
		for i, target := range answer.Targets {
			if target.Target == l.id.target {
				l.target = &answer.Targets[i]
			}
		}
		slices.SortStableFunc(l.terms, func(a, b exporter.Term) int { return a.Start.Compare(b.Start) })
		sorted = append(sorted, l)
	}
	slices.SortFunc(sorted, func(a, b *lockTimeline) int {
		return cmp.Or(cmp.Compare(a.id.target, b.id.target), cmp.Compare(a.id.datname, b.id.datname),
			cmp.Compare(a.id.lock, b.id.lock))
	})
	return sorted
}

// maxLookups is the maximum number of requests of findBefore.
const maxLookups = 100

// findBefore requests the last term before the range, unless a term covers the start of the range. If a request fails,
// that time stays unknown.
func (d *Datasource) findBefore(ctx context.Context, lines []*lockTimeline) {
	var all sync.WaitGroup
	for _, line := range lines[:min(len(lines), maxLookups)] {
		if len(line.terms) > 0 && !line.terms[0].Start.After(line.from) {
			continue
		}
		all.Go(func() {
			only := exporter.Filter{
				Targets: []string{line.id.target}, Databases: []string{line.id.datname}, Locks: []string{line.id.lock},
			}
			found, _, err := d.exporter.Terms(ctx, only, time.Unix(0, 0), line.from, 1)
			if err == nil && len(found) > 0 && found[0].End != nil {
				line.before = &found[0]
			}
		})
	}
	all.Wait()
}

// maxGap is the longest time between two polls without counting as unknown.
func (l *lockTimeline) maxGap() time.Duration {
	interval := time.Second
	if l.target != nil && l.target.PollIntervalSeconds > 0 {
		interval = time.Duration(l.target.PollIntervalSeconds * float64(time.Second))
	}
	return maxMissedPolls * interval
}

// add starts a state, unless it is the current one or starts after the range. States are always in chronological order.
func (l *lockTimeline) add(at time.Time, state string) {
	if at.Before(l.from) {
		at = l.from
	}
	l.free = state == noLeader
	if !at.Before(l.to) {
		return
	}
	if n := len(l.changes); n > 0 {
		if at.Before(l.changes[n-1].at) {
			at = l.changes[n-1].at
		}
		if at.Equal(l.changes[n-1].at) {
			l.changes = l.changes[:n-1]
		}
	}
	if n := len(l.changes); n == 0 || l.changes[n-1].state != state {
		l.changes = append(l.changes, stateChange{at, state})
	}
}

// build fills changes. It shows a holder from the first poll with that holder to the first poll without. If polls are
// missing, the holder is shown only until the last poll with that holder.
func (l *lockTimeline) build() {
	var freeSince *time.Time // since when the lock has been free
	l.add(l.from, stateUnknown)
	if l.before != nil {
		freeSince = l.before.End
		l.add(*freeSince, noLeader)
	}
	names := l.names()
	for i, term := range l.terms {
		switch {
		case term.StartedAfter == nil && freeSince != nil && l.free:
			l.add(*freeSince, stateUnknown) // the exporter has restarted without its history
		case term.StartedAfter != nil && term.Start.Sub(*term.StartedAfter) > l.maxGap():
			l.add(*term.StartedAfter, stateUnknown)
		}
		l.add(term.Start, names[i])
		if since, ok := leaderlessSince(term, l.lock); ok {
			l.add(since, noLeader)
		}
		switch {
		case term.End != nil:
			if term.End.Sub(term.LastSeen) > l.maxGap() {
				l.add(term.LastSeen, stateUnknown)
			}
			l.add(*term.End, noLeader)
			freeSince = term.End
		case !l.isCurrent(term):
			l.add(term.LastSeen, stateUnknown)
		}
	}
	l.addCurrentState(freeSince)
}

// leaderlessSince returns since when the holder of an ongoing term has not led. It returns false if the holder leads,
// and for any other term, because the exporter reports only its current doubt. lock may be nil.
func leaderlessSince(term exporter.Term, lock *exporter.Lock) (time.Time, bool) {
	if !term.Ongoing || lock == nil || !lock.HeldWithoutLeader() || lock.Holder == nil || lock.Holder.PID != term.PID {
		return time.Time{}, false
	}
	if age := lock.Holder.HeartbeatAgeSeconds; lock.Doubt == exporter.Silent && age != nil {
		if last := term.LastSeen.Add(-time.Duration(*age * float64(time.Second))); last.After(term.Start) {
			return last, true
		}
	}
	return term.Start, true
}

// isCurrent reports whether polls still show the term. While a target is down, its term counts as ongoing, but no poll
// confirms it.
func (l *lockTimeline) isCurrent(term exporter.Term) bool {
	return term.Ongoing && l.lock != nil && l.lock.Verdict != exporter.Unknown
}

// addCurrentState adds the state after the last term.
func (l *lockTimeline) addCurrentState(freeSince *time.Time) {
	switch {
	case l.lock == nil || l.lock.Verdict == exporter.Unknown:
		if !l.free {
			return
		}
		until := freeSince
		if l.target != nil && l.target.LastSuccess != nil && l.lock != nil {
			until = l.target.LastSuccess
		}
		if until != nil {
			l.add(*until, stateUnknown)
		}
	case l.lock.At == nil:
	case l.lock.Verdict == exporter.Multiple:
		l.add(*l.lock.At, several)
	case l.lock.Verdict == exporter.Unheld && !l.free:
		l.add(*l.lock.At, noLeader)
	}
}

// names returns the name of the holder of each term: its application_name, and also its address if several holders have
// the same name.
func (l *lockTimeline) names() []string {
	addresses := make(map[string]map[string]bool)
	for _, term := range l.terms {
		if addresses[term.ApplicationName] == nil {
			addresses[term.ApplicationName] = make(map[string]bool)
		}
		addresses[term.ApplicationName][term.ClientAddr] = true
	}
	names := make([]string, len(l.terms))
	for i, term := range l.terms {
		names[i] = holderName(term)
		if len(addresses[term.ApplicationName]) > 1 && term.ApplicationName != "" {
			names[i] = fmt.Sprintf("%s (%s)", holderName(term), cmp.Or(term.ClientAddr, "local"))
		}
	}
	return names
}

func holderName(term exporter.Term) string {
	return cmp.Or(replicaName(term.ApplicationName), backendName(term.PID))
}

// frame returns the state changes as rows. The last row ends the last state. Otherwise, a panel would extend it to its
// right edge.
func (l *lockTimeline) frame(colors stateColors) *data.Frame {
	times, states := make([]time.Time, 0, len(l.changes)+1), make([]*string, 0, len(l.changes)+1)
	for _, m := range l.changes {
		times, states = append(times, m.at.UTC()), append(states, &m.state)
		colors.add(m.state)
	}
	if len(l.changes) > 0 {
		times, states = append(times, l.to.UTC()), append(states, nil)
	}
	leader := data.NewField("leader", data.Labels{"target": l.id.target, "datname": l.id.datname, "lock": l.id.lock},
		states)
	leader.Config = &data.FieldConfig{
		DisplayNameFromDS: l.id.String(),
		Mappings:          data.ValueMappings{data.ValueMapper(colors)},
	}
	frame := data.NewFrame(l.id.String(), data.NewField("time", nil, times), leader)
	frame.Meta = &data.FrameMeta{}
	return frame
}

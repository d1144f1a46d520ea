package plugin

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"github.com/grafana/grafana-plugin-sdk-go/data"

	"github.com/plexsphere/leader-exporter/grafana-plugin/pkg/exporter"
)

// annotation marks the start of a term, or a time without a leader.
type annotation struct {
	from, to                time.Time
	title, text, tags, name string
}

// annotationsFrame returns two kinds of annotations. One marks the start of each term in the range, from the last poll
// before the term to the first that showed it. The other marks each time without a leader. current shows how long the
// lock stayed free after the last term. to must not be in the future.
func annotationsFrame(terms []exporter.Term, current exporter.Locks, from, to time.Time) *data.Frame {
	var all []annotation
	byLock := make(map[lockID]*exporter.Term) // the next term of the lock; terms are sorted newest first
	for i, term := range terms {
		id := lockID{term.Target, term.Datname, term.Lock}
		next := byLock[id]
		byLock[id] = &terms[i]
		gap, ok := freeAnnotation(term, next, freeUntil(current, term))
		if term.Ongoing {
			gap, ok = doubtAnnotation(term, current.Locks)
		}
		if ok && gap.from.Before(to) && gap.to.After(from) {
			gap.to = earlier(gap.to, to)
			all = append(all, gap)
		}
		if !term.Start.Before(from) && term.Start.Before(to) {
			all = append(all, termAnnotation(term))
		}
	}
	slices.SortStableFunc(all, func(a, b annotation) int {
		return cmp.Or(a.from.Compare(b.from),
			cmp.Compare(a.name, b.name))
	})
	frame := data.NewFrame("annotations",
		column("id", all, func(a annotation) string { return a.id() }),
		column("time", all, func(a annotation) time.Time { return a.from.UTC() }),
		column("timeEnd", all, func(a annotation) time.Time { return a.to.UTC() }),
		column("title", all, func(a annotation) string { return a.title }),
		column("text", all, func(a annotation) string { return a.text }),
		column("tags", all, func(a annotation) string { return a.tags }),
	)
	frame.Meta = &data.FrameMeta{DataTopic: data.DataTopicAnnotations}
	return frame
}

// termAnnotation marks the start of a term.
func termAnnotation(term exporter.Term) annotation {
	a := annotation{from: term.Start, to: term.Start, name: "began " + nameOf(term)} // part of the ID, so do not change it
	if term.StartedAfter != nil {
		a.from = *term.StartedAfter
	}
	a.title = fmt.Sprintf("%s got the lock", holderName(term))
	a.text = fmt.Sprintf("%s %s %s: backend %d", term.Target, term.Datname, term.Lock, term.PID)
	if term.ClientAddr != "" {
		a.text += " from " + term.ClientAddr
	}
	a.tags = tags("handover", term)
	return a
}

// freeAnnotation marks the time between the end of a term and the start of the next, if a poll saw the lock free. If
// there is no next term, it lasts until the given time.
func freeAnnotation(term exporter.Term, next *exporter.Term, until time.Time) (annotation, bool) {
	if term.End == nil {
		return annotation{}, false
	}
	if next != nil {
		if next.StartedAfter == nil || !next.Start.After(*term.End) { // no poll saw the lock free
			return annotation{}, false
		}
		until = next.Start
	}
	if until.Before(*term.End) {
		until = *term.End
	}
	a := annotation{from: *term.End, to: until, name: "free " + nameOf(term)}
	a.title = noLeader
	a.text = fmt.Sprintf("%s %s %s: after %s", term.Target, term.Datname, term.Lock, holderName(term))
	a.tags = tags("no leader", term)
	return a, true
}

// doubtAnnotation marks the part of an ongoing term in which its holder has not led.
func doubtAnnotation(term exporter.Term, locks []exporter.Lock) (annotation, bool) {
	id := lockID{term.Target, term.Datname, term.Lock}
	i := slices.IndexFunc(locks, func(lock exporter.Lock) bool { return idOf(lock) == id })
	if i < 0 {
		return annotation{}, false
	}
	since, ok := leaderlessSince(term, &locks[i])
	return annotation{
		from: since, to: term.LastSeen, name: "doubt " + nameOf(term), title: noLeader, tags: tags(noLeader, term),
		text: fmt.Sprintf("%s %s %s: %s", term.Target, term.Datname, term.Lock, stateOf(locks[i])),
	}, ok
}

// freeUntil returns how long the lock is known to be free after the last term: until the last successful poll of its
// target. If the lock is no longer watched, that is the end of the term.
func freeUntil(current exporter.Locks, term exporter.Term) time.Time {
	var until time.Time
	for _, lock := range current.Locks {
		if lock.Target != term.Target || lock.Datname != term.Datname || lock.Lock != term.Lock {
			continue
		}
		for _, target := range current.Targets {
			if target.Target == lock.Target && target.LastSuccess != nil {
				until = *target.LastSuccess
			}
		}
	}
	return until
}

// id returns an ID that is the same in every query.
func (a annotation) id() string {
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(a.name))
	return fmt.Sprintf("%016x", hash.Sum64())
}

func nameOf(term exporter.Term) string {
	return fmt.Sprintf("%q %q %q %d %d", term.Target, term.Datname, term.Lock, term.PID, term.Start.UnixNano())
}

// tags returns a comma-separated list, so it replaces commas in names.
func tags(kind string, term exporter.Term) string {
	clean := strings.NewReplacer(",", " ")
	return strings.Join([]string{kind, clean.Replace(term.Target), clean.Replace(term.Datname), clean.Replace(term.Lock)},
		",")
}

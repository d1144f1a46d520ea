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
// before the term to the first that showed it. The other marks each time without a leader.
func annotationsFrame(lines []*lockTimeline) *data.Frame {
	var all []annotation
	for _, line := range lines {
		for _, term := range line.terms {
			if !term.Start.Before(line.from) && term.Start.Before(line.to) {
				all = append(all, termAnnotation(line.id, term))
			}
		}
		for _, p := range line.periods() {
			if p.isLeaderless() && p.from.Before(line.to) && p.to.After(line.from) {
				p.to = earlier(p.to, line.to)
				all = append(all, gapAnnotation(line.id, p))
			}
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
func termAnnotation(id lockID, term exporter.Term) annotation {
	a := annotation{from: term.Start, to: term.Start, name: "began " + nameOf(term)} // part of the ID, so do not change it
	if term.StartedAfter != nil {
		a.from = *term.StartedAfter
	}
	a.title = fmt.Sprintf("%s got the lock", holderName(term))
	a.text = fmt.Sprintf("%s %s %s: backend %d", term.Target, term.Datname, term.Lock, term.PID)
	if term.ClientAddr != "" {
		a.text += " from " + term.ClientAddr
	}
	a.tags = tags("handover", id)
	return a
}

// gapAnnotation marks a time without a leader.
func gapAnnotation(id lockID, p period) annotation {
	why := p.cause
	switch {
	case p.cause == causeSeveral:
		why = several
	case p.term == nil || p.from.Before(p.term.Start):
	case p.cause == causeFree:
		why = "after " + holderName(*p.term)
	default:
		why = fmt.Sprintf("held by %s, which did not lead (%s)", holderName(*p.term), p.cause)
	}
	return annotation{
		from: p.from, to: p.to, name: fmt.Sprintf("gap %q %d", id, p.from.UnixNano()), title: noLeader,
		text: fmt.Sprintf("%s %s %s: %s", id.target, id.datname, id.lock, why), tags: tags(noLeader, id),
	}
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
func tags(kind string, id lockID) string {
	clean := strings.NewReplacer(",", " ")
	return strings.Join([]string{kind, clean.Replace(id.target), clean.Replace(id.datname), clean.Replace(id.lock)}, ",")
}

package web

import (
	"github.com/plexsphere/leader-exporter/internal/exporter/health"
	"github.com/plexsphere/leader-exporter/internal/exporter/jobs"
)

// maxJobNotes is the maximum number of problems with reading jobs on one card.
const maxJobNotes = 5

// card is a [health.Card], cut to the size of the page.
type card struct {
	*health.Card
	Past     past
	Jobs     *jobTable // nil if there are none
	JobNotes jobNotes
}

// past is a [health.Past] with its picture and its list. They are empty if the history covers nothing of the range.
type past struct {
	*health.Past
	Picture picture
	Gaps    gapList
}

// jobNotes has the problems with reading jobs that stand on one card.
type jobNotes struct {
	Shown []jobs.Problem
	More  int
}

func newCard(judged *health.Card, report *health.Report) *card {
	c := &card{Card: judged, Past: past{Past: &judged.Past}}
	if c.Past.Total.From.Before(c.Past.Total.To) {
		c.Past.Gaps = newGapList(&c.Past, len(report.Cards))
		c.Past.Picture = newPicture(&c.Past)
	}

	if judged.Jobs != nil {
		c.Jobs = newJobTable(judged.Jobs, report)
	}
	c.JobNotes.Shown = judged.JobNotes[:min(len(judged.JobNotes), maxJobNotes)]
	c.JobNotes.More = len(judged.JobNotes) - len(c.JobNotes.Shown)
	return c
}

// Class returns the card's classes in the stylesheet.
func (c *card) Class() string {
	if c.JobsTrouble() == "" {
		return class(c.Headline.Tone)
	}
	return class(c.Headline.Tone) + " " + c.Jobs.Class()
}

// class returns the class of a tone in the stylesheet.
func class(t health.Tone) string {
	return [...]string{health.Bad: "bad", health.Unsure: "unsure", health.Good: "good", health.Neutral: "neutral"}[t]
}

// jobsLead begins the sentence about a problem.
func jobsLead(p jobs.Problem) string {
	if p.Kind == jobs.Partial {
		return "Cannot show all about scheduled jobs"
	}
	return "Cannot show scheduled jobs"
}

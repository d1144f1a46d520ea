package web

import (
	"fmt"
	"slices"
)

// card is one election of a service in one cluster. Several targets can show it, such as one for each server.
type card struct {
	*view         // the one that has the leader, or else knows the most
	views []*view // all of them

	// ledOn is a view on another card, which has the leader that this one lacks or cannot see. The service then works.
	ledOn *view

	Headline headline
	Advice   advice
	Past     past
	Jobs     *jobTable // nil if there are none
	JobNotes jobNotes
}

// newCards puts the views on cards. It returns those standbys apart that only accompany a primary of their service.
func newCards(views []*view) (cards []*card, standbys []*view) {
	type place struct {
		election election
		cluster  server
	}

	byPlace := make(map[place]*card)
	leaders := make(map[election]*view)
	primaries := make(map[election]clusters)
	var blind []*view

	for _, v := range views {
		e := v.election()
		if !v.snapshot.InRecovery {
			primaries[e.inAnyDatabase()] = primaries[e.inAnyDatabase()].with(v)
		}
		if v.HasLeader() {
			leaders[e] = v
			leaders[e.inAnyDatabase()] = v
		}

		switch at := (place{e, v.cluster()}); {
		case v.Datname == "":
			blind = append(blind, v)
		case byPlace[at] == nil:
			byPlace[at] = &card{view: v, views: []*view{v}}
			cards = append(cards, byPlace[at])
		default:
			byPlace[at].add(v)
		}
	}

	isListed := make(map[string]bool) // by target
	for _, v := range blind {
		switch {
		case !v.isStandby() || !primaries[v.election()].mayHave(v):
			cards = append(cards, &card{view: v, views: []*view{v}})
		case !isListed[v.Target]:
			isListed[v.Target] = true
			standbys = append(standbys, v)
		}
	}

	for _, c := range cards {
		if c.IsFree() || c.isDown() {
			c.ledOn = leaders[c.election()]
		}
	}

	return cards, standbys
}

// clusters is a set of system identifiers. It has 0 for a server whose identifier is unknown.
type clusters map[int64]bool

func (c clusters) with(v *view) clusters {
	if c == nil {
		c = make(clusters)
	}
	c[v.server().systemIdentifier] = true
	return c
}

// mayHave reports whether the server of the view can belong to one of the clusters.
func (c clusters) mayHave(v *view) bool {
	id := v.server().systemIdentifier
	return c[id] || c[0] || id == 0 && len(c) > 0
}

func (c *card) add(v *view) {
	c.views = append(c.views, v)
	if v.HasLeader() && !c.HasLeader() || v.IsKnown() && !c.IsKnown() {
		c.view = v
	}
}

// ID stays the same while the card changes or moves.
func (c *card) ID() string {
	first := c.views[0]
	return fmt.Sprintf("%q %q %q", first.Target, first.Datname, first.Lock.Lock)
}

// leaders returns a view for each server on which a replica leads. Several mean that the cluster has several primaries.
func (c *card) leaders() (leaders []*view) {
	for _, v := range c.views {
		isSame := func(other *view) bool { return other.server() == v.server() }
		if v.HasLeader() && !slices.ContainsFunc(leaders, isSame) {
			leaders = append(leaders, v)
		}
	}
	return leaders
}

// OtherPrimaries returns the targets on other servers of the cluster, on which no replica leads.
func (c *card) OtherPrimaries() (targets []string) {
	for _, v := range c.views {
		if v.IsKnown() && !v.HasLeader() && v.server() != c.server() {
			targets = append(targets, v.Target)
		}
	}
	return targets
}

// hasOneLeader reports whether exactly one replica is known to lead. Only then can a job count as healthy.
func (c *card) hasOneLeader() bool { return len(c.leaders()) == 1 && c.Unverified == "" }

// isNeverLed reports whether the lock is free, and no replica is known to have led with its key in this database. Only
// then is it likely that the exporter watches the wrong lock.
func (c *card) isNeverLed() bool { return c.IsFree() && (!c.HadLeader || c.Past.hasOnlyOtherKeys) }

// JobsTrouble says how many jobs stand still. It is empty if a fault of the lock explains that.
func (c *card) JobsTrouble() string {
	if c.Headline.Tone == toneBad {
		return ""
	}
	return c.Jobs.Trouble()
}

// Class returns the card's classes in the stylesheet.
func (c *card) Class() string {
	if c.JobsTrouble() == "" {
		return c.Headline.Tone.String()
	}
	return c.Headline.Tone.String() + " " + c.Jobs.Class()
}

// rank is lower for a more urgent card.
func (c *card) rank() int {
	worst := c.Headline.Tone
	if c.JobsTrouble() != "" {
		worst = min(worst, c.Jobs.tone())
	}
	return int(worst)*len(toneNames()) + int(c.Headline.Tone)
}

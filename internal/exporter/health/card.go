package health

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/plexsphere/leader-exporter/internal/exporter/jobs"
)

// Card is one election of a service in one cluster. Several targets can show it, such as one for each server.
type Card struct {
	*View           // the one that says the most
	views   []*View // all of them
	cluster *cluster

	// ledOn is a view on another card, which has the leader that this one lacks or cannot see. The service then works.
	ledOn *View

	Headline Headline
	Advice   Advice
	Past     Past
	Jobs     *JobTable      // nil if there are none
	JobNotes []jobs.Problem // why some jobs of its target are unknown

	unreadJobs *jobs.Problem // why the leader may have jobs that the exporter cannot see; nil if it has none
}

// newCards puts the views on cards. It returns those standbys apart that only accompany a primary of their service.
func newCards(views []*View) (cards []*Card, standbys []*View) {
	clusters := newClusters(views)
	leaders := make(map[election]*View)
	primaries := make(map[election]identifiers)

	for _, v := range views {
		e := v.election()
		if !v.snapshot.InRecovery {
			primaries[e.inAnyDatabase()] = primaries[e.inAnyDatabase()].with(v)
		}
		if v.HasLeader() {
			leaders[e] = v
			leaders[e.inAnyDatabase()] = v
		}

		if in := clusters[v.clusterID()]; v.Datname != "" && in.views[v.Datname][0] == v {
			cards = append(cards, newCard(in, in.views[v.Datname]...))
		}
	}

	isListed := make(map[string]bool) // by target
	for _, v := range views {
		switch {
		case v.Datname != "":
		case !v.isStandby() || !primaries[v.election()].mayHave(v):
			cards = append(cards, newCard(clusters[v.clusterID()], v))
		case !isListed[v.Target]:
			isListed[v.Target] = true
			standbys = append(standbys, v)
		}
	}

	for _, c := range cards {
		if c.IsFree() || c.isDown() {
			e := c.election()
			for _, datname := range c.ownDatnames() {
				e.datname = datname
				c.ledOn = cmp.Or(c.ledOn, leaders[e])
			}
		}
	}

	return cards, standbys
}

func newCard(in *cluster, views ...*View) *Card {
	telling := func(v *View) int {
		switch {
		case !v.IsKnown():
			return 0
		case v.HasLeader():
			return 4
		case !v.IsFree():
			return 3
		case !in.isOldPrimary(v):
			return 2
		default:
			return 1
		}
	}

	best := slices.MaxFunc(views, func(a, b *View) int { return cmp.Compare(telling(a), telling(b)) })
	return &Card{View: best, views: views, cluster: in}
}

// identifiers is a set of system identifiers. It has 0 for a server whose identifier is unknown.
type identifiers map[int64]bool

func (set identifiers) with(v *View) identifiers {
	if set == nil {
		set = make(identifiers)
	}
	set[v.snapshot.Server.SystemIdentifier] = true
	return set
}

// mayHave reports whether the server of the view can belong to one of the clusters.
func (set identifiers) mayHave(v *View) bool {
	id := v.snapshot.Server.SystemIdentifier
	return set[id] || set[0] || id == 0 && len(set) > 0
}

// ID stays the same while the card changes or moves, and while the server of its only database is down.
func (c *Card) ID() string {
	name := c.views[0].name()
	return fmt.Sprintf("%q %q %q", name.Target, name.Datname, name.Lock)
}

// leaders returns a view for each server on which a replica leads. Several mean that the cluster has several primaries.
func (c *Card) leaders() (leaders []*View) {
	isFound := make(map[server]bool)
	for _, v := range c.views {
		if v.HasLeader() && !isFound[v.server] {
			isFound[v.server] = true
			leaders = append(leaders, v)
		}
	}
	return leaders
}

// OtherPrimaries returns the card's views of other servers, on which no replica leads.
func (c *Card) OtherPrimaries() (others []*View) {
	for _, v := range c.views {
		if v.IsKnown() && !v.HasLeader() && v.server != c.server {
			others = append(others, v)
		}
	}
	return others
}

func (c *Card) hasSeveralPrimaries() bool { return c.isPrimary() && len(c.cluster.primaries) > 1 }

func (c *Card) isOnOldPrimary() bool { return c.cluster.isOldPrimary(c.View) }

// hasOneLeader reports whether exactly one replica is known to lead, on a server that may be the right one. Only then
// can a job count as healthy.
func (c *Card) hasOneLeader() bool {
	return len(c.leaders()) == 1 && c.Unverified == "" && !c.isOnOldPrimary()
}

// isNeverLed reports whether the lock is free, and no replica is known to have led with its key in this database, or to
// have left jobs there. Only then is it likely that the exporter watches the wrong lock.
func (c *Card) isNeverLed() bool {
	return c.IsFree() && c.Jobs == nil && (!c.HadLeader || c.Past.hasOnlyOtherKeys)
}

// JobsTrouble says how many jobs stand still. It is empty if a fault of the lock explains that.
func (c *Card) JobsTrouble() string {
	if c.Headline.Tone == Bad {
		return ""
	}
	return c.Jobs.Trouble()
}

// Tone returns the colour of the card, which is that of its headline unless its jobs are worse.
func (c *Card) Tone() Tone {
	if c.JobsTrouble() == "" {
		return c.Headline.Tone
	}
	return min(c.Headline.Tone, c.Jobs.Worst())
}

// byUrgency puts the worst card first. A lock that has lost its leader comes before one that never had one.
func byUrgency(a, b *Card) int {
	doubt := func(c *Card) int {
		if c.isNeverLed() {
			return 1
		}
		return 0
	}

	return cmp.Or(cmp.Compare(a.Tone(), b.Tone()), cmp.Compare(doubt(a), doubt(b)),
		cmp.Compare(a.Headline.Tone, b.Headline.Tone))
}

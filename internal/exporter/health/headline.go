package health

import (
	"fmt"
	"strings"
	"time"

	"github.com/plexsphere/leader-exporter/internal/exporter/status"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Headline says who leads. It is the largest text on a card.
type Headline struct {
	Tone    Tone
	Who     string // such as "shop/api-7d9f leads"
	When    string // for how long
	Last    string // who led before, if nobody is known to lead now
	Instead string // who leads on another target, if this one cannot be queried
	Reason  string // why the card is not green
	trouble string // what the heading of the page calls the fault; empty if there is none
}

// Tone decides the colour of a headline or a job. The most urgent one comes first.
type Tone int

// The tones.
const (
	Bad     Tone = iota // nobody leads, two replicas do, or one leads on an old primary
	Unsure              // it is unknown who leads, whether it is the right one, or whether it works
	Good                // a replica leads, and the exporter knows of no fault
	Neutral             // neither a fault nor a sign of health
)

const oldPrimary = "this server is an old primary: the exporter has seen a newer one of its cluster"

// newHeadline returns the headline of a card that has its past.
func newHeadline(c *Card) Headline {
	switch leaders := c.leaders(); {
	case len(leaders) > 1:
		return splitBrainHeadline(leaders)
	case c.HasLeader():
		return leaderHeadline(c)
	case !c.IsKnown():
		return unknownHeadline(c)
	case c.ledOn != nil:
		return Headline{
			Tone: Neutral, Who: "Not in use on this server",
			Reason: c.ledOn.Holder.Name() + " leads on target " + c.ledOn.Target,
		}
	}

	length, isExact := c.Past.Timeline.Leaderless()
	return Headline{
		Tone: Bad, Who: "No leader", When: " for " + atLeast(isExact) + status.ExactDuration(length),
		Last: c.Past.Timeline.LastLeader(), Reason: whyNoLeader(c), trouble: "no leader",
	}
}

func splitBrainHeadline(leaders []*View) Headline {
	var claims []string
	for _, v := range leaders {
		claims = append(claims, v.Holder.Name()+" leads on target "+v.Target)
	}

	who := fmt.Sprint(len(leaders), " leaders")
	return Headline{
		Tone: Bad, Who: who, trouble: who,
		Reason: strings.Join(claims, ", and ") + ". These servers are primaries of the same cluster",
	}
}

// leaderHeadline returns the headline for a lock whose holder leads.
func leaderHeadline(c *Card) Headline {
	h := Headline{Tone: Good, Who: c.Holder.Name() + " leads"}
	switch {
	case c.isOnOldPrimary():
		h.set(Bad, "leader on an old primary", oldPrimary+", so this leader's writes can be lost")
	case c.hasSeveralPrimaries():
		h.set(Unsure, "several primaries", "this cluster has several primaries, so the leader may work on the wrong one")
	case c.Unverified != "":
		h.set(Unsure, "unverified holder", "the exporter cannot see whether that session is active")
	case c.HasUnexpectedLeader():
		h.set(Unsure, "unexpected leader", c.Why())
	case c.Past.unmetSurvival > 0:
		h.set(Unsure, "no lasting leader",
			"no leader has lasted "+status.ExactDuration(c.Past.unmetSurvival)+" lately, as when replicas keep crashing")
	case c.unreadJobs != nil && c.unreadJobs.IsBlind:
		h.set(Unsure, "cannot look for jobs", "the exporter cannot look for scheduled jobs, so one may fail unseen")
	case c.unreadJobs != nil:
		h.set(Unsure, "cannot read the jobs", "the exporter cannot read the tables of jobs, so a job may fail unseen")
	}

	if c.Unverified != "" {
		h.Who = "Unverified: " + c.Holder.Name() + " holds the lock"
	}
	if c.Holder.TermStart != nil {
		start, isExact := c.ledSince()
		h.When = ", for " + atLeast(isExact) + age(c.Past.Now, start)
	}
	return h
}

func (h *Headline) set(tone Tone, trouble, reason string) {
	h.Tone = tone
	h.trouble = trouble
	h.Reason = reason
}

func unknownHeadline(c *Card) Headline {
	h := Headline{Tone: Unsure, Who: "Unknown who leads", Reason: c.Why(), trouble: "unknown who leads"}
	if c.ledOn == nil {
		h.Last = c.Past.Timeline.LastLeader()
	} else {
		h.Who = "Cannot query target " + c.Target
		h.Instead = c.ledOn.Holder.Name() + " leads on target " + c.ledOn.Target
		if c.lastDatname == "" {
			h.Instead += ", in database " + c.ledOn.Datname
		}

		h.trouble = "cannot query target " + c.Target
		if c.Deployment() == "" { // The heading then begins with the target.
			h.trouble = "cannot be queried"
		}
	}

	if c.isDown() && !c.snapshot.LastSuccess.IsZero() {
		h.When = ", for " + age(time.Now(), c.snapshot.LastSuccess)
	}
	return h
}

// whyNoLeader is [status.Lock.Why] without advice, and without doubts of a lock that is known to be the right one.
func whyNoLeader(c *Card) string {
	switch {
	case c.isOnOldPrimary() && c.IsFree():
		return oldPrimary + ", on which a replica may lead"
	case c.isOnOldPrimary():
		return c.Why() + ". Also, " + oldPrimary
	case c.Verdict == lockwatch.VerdictPrepared:
		return c.Holder.String() + " holds the lock"
	case !c.IsFree():
		return c.Why()
	case !c.isNeverLed():
		return "no session holds the lock"
	case c.Why() != "":
		return c.Why()
	default:
		return "no session holds the lock, and the exporter has never seen a leader with this key here"
	}
}

func atLeast(isExact bool) string {
	if isExact {
		return ""
	}
	return "at least "
}

// age formats the time since then.
func age(now, then time.Time) string { return status.Duration(now.Sub(then).Seconds()) }

package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/prometheus/common/model"
)

// way says what each stage between a rule and its receivers does with an alert. A stage is empty if that is unknown, or
// if the alert does not get there.
type way [7]string

func wayOf(f *facts, p outgoingPage) way {
	const passes = "passes alert_relabel_configs"

	switch {
	case errors.Is(p.err, errDropped):
		return way{"is dropped by alert_relabel_configs"}
	case p.err != nil:
		return way{}
	case f.routingErr != nil:
		return way{passes}
	}

	r := f.routing
	var receivers, times, waits, groups []string

	for _, end := range r.endsThatCount(p.labels) {
		receivers = append(receivers, end.Receiver)
		waits = append(waits, model.Duration(end.wait()).String())

		if len(end.MuteTimes) > 0 {
			times = append(times, fmt.Sprintf("is kept from %s in the time interval %s", end.Receiver, list(end.MuteTimes)))
		}
		if len(end.ActiveTimes) > 0 {
			times = append(times, fmt.Sprintf("reaches %s only in the time interval %s", end.Receiver, list(end.ActiveTimes)))
		}
		if len(r.aheadOf(p.labels, end)) > 0 {
			groups = append(groups, fmt.Sprintf("waits for a group_interval of %v", end.Interval))
		}
	}

	return way{
		passes,
		"goes to " + allOf(receivers, ""),
		allOf(times, "has no time interval"),
		"has a group_wait of " + allOf(waits, ""),
		allOf(groups, "waits behind no other alert"),
		describeSilences(r, p.labels),
		describeInhibitions(r, p.labels),
	}
}

// endsThatCount leaves out the receivers that notify nobody, unless the alert has no other.
func (r routing) endsThatCount(alert model.LabelSet) []route {
	all := r.Route.follow(alert)
	if some := filter(all, func(end route) bool { return len(r.integrations(end.Receiver)) > 0 }); len(some) > 0 {
		return some
	}

	return all
}

func describeSilences(r routing, alert model.LabelSet) string {
	var clauses []string
	for _, s := range r.silencesOf(alert) {
		clauses = append(clauses, "is muted by the silence "+s.ID)
	}

	return allOf(clauses, "has no silence")
}

func describeInhibitions(r routing, alert model.LabelSet) string {
	var clauses []string
	for i, inhibit := range r.InhibitRules {
		switch {
		case !inhibit.canMute(alert):
			continue
		case len(r.sourcesOf(i, alert)) > 0:
			clauses = append(clauses, fmt.Sprintf("is muted by entry %d of inhibit_rules", i+1))
		default:
			clauses = append(clauses, fmt.Sprintf("can be muted by entry %d of inhibit_rules", i+1))
		}
	}

	return allOf(clauses, "has no inhibit rule")
}

// allOf joins the distinct parts. Unlike list, it leaves none out, so its results can be compared.
func allOf(parts []string, ifNone string) string {
	return cmp.Or(strings.Join(distinct(parts), " and "), ifNone)
}

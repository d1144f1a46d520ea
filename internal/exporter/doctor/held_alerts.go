package doctor

import (
	"context"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"time"

	"github.com/prometheus/common/model"
)

// heldAlert is an alert that Alertmanager has, even if it is muted.
type heldAlert struct {
	Labels   model.LabelSet
	StartsAt time.Time
	EndsAt   time.Time
	Status   struct{ State string }

	ends []route
}

func nameOf(alert model.LabelSet) string { return string(alert[model.AlertNameLabel]) }

// alertNames lists the held alerts that meet a condition.
func (r routing) alertNames(meets func(heldAlert) bool) (names []string) {
	for _, a := range filter(r.alerts, meets) {
		names = append(names, nameOf(a.Labels))
	}

	return names
}

// readHeldAlerts asks for the alerts that can mute a page, delay it, or show that its receiver fails. A usual
// configuration needs no request, and one that fails gives no evidence.
func (f *facts) readHeldAlerts(ctx context.Context, elections []*election) {
	const most = 5

	if f.routingErr != nil || f.RulesElsewhere {
		return
	}

	wanted := map[string]url.Values{}
	for _, e := range elections {
		for _, p := range pagesOf(f, e) {
			for _, selection := range f.selectionsFor(p.labels) {
				wanted[selection.Encode()] = selection
			}
		}
	}

	for _, key := range slices.Sorted(maps.Keys(wanted))[:min(len(wanted), most)] {
		alerts, _ := f.routing.readAlerts(ctx, wanted[key])
		f.routing.alerts = append(f.routing.alerts, alerts...)
	}
}

func (f *facts) selectionsFor(page model.LabelSet) (selections []url.Values) {
	for _, inhibit := range f.routing.InhibitRules {
		if inhibit.canMute(page) {
			selections = append(selections, matching(inhibit.source()))
		}
	}

	for _, end := range f.routing.Route.follow(page) {
		if isLong(end.Interval) || slices.ContainsFunc(f.routing.integrations(end.Receiver), f.failedLately) {
			selections = append(selections, url.Values{"receiver": {regexp.QuoteMeta(end.Receiver)}})
		}
	}

	return selections
}

func matching(all []matcher) url.Values {
	var filters []string
	for _, m := range all {
		filters = append(filters, m.String())
	}

	return url.Values{"filter": distinct(filters)}
}

func (r routing) readAlerts(ctx context.Context, selection url.Values) (all []heldAlert, err error) {
	if _, err := r.server.with(selection).get(ctx, "/api/v2/alerts", &all); err != nil {
		return nil, err
	}

	for i, a := range all {
		all[i].ends = r.Route.follow(a.Labels)
	}

	return all, nil
}

package doctor

import (
	"slices"
	"time"

	"github.com/prometheus/common/model"
)

// heldIndex sorts Alertmanager's alerts by what they can do to a page. There are as many as deployments that fail.
type heldIndex struct {
	byRoute map[string]alertsByName // by the path of each route at which they end
	sources []alertsByName          // for each inhibit rule
	due     map[string][]string     // for each receiver, the names of those that it should have got
}

func newHeldIndex(r routing, now time.Time) heldIndex {
	atRoute := map[string][]heldAlert{}
	due := map[string][]string{}

	for _, a := range r.alerts {
		for _, end := range a.ends {
			atRoute[end.path] = append(atRoute[end.path], a)

			if name := nameOf(a.Labels); a.isDue(end, now) && !slices.Contains(due[end.Receiver], name) {
				due[end.Receiver] = append(due[end.Receiver], name)
			}
		}
	}

	x := heldIndex{byRoute: map[string]alertsByName{}, due: due}
	for path, all := range atRoute {
		x.byRoute[path] = groupByName(all)
	}

	for _, inhibit := range r.InhibitRules {
		source := inhibit.source()
		sources := filter(r.alerts, func(a heldAlert) bool { return matches(a.Labels, source) })
		x.sources = append(x.sources, groupByName(sources))
	}

	return x
}

// alertsByName lets a search stop at the first alert of each name, because findings show only the names.
type alertsByName map[string]*index[heldAlert]

func groupByName(all []heldAlert) alertsByName {
	named := map[string][]heldAlert{}
	for _, a := range all {
		named[nameOf(a.Labels)] = append(named[nameOf(a.Labels)], a)
	}

	byName := alertsByName{}
	for name, some := range named {
		byName[name] = newIndex(some, heldAlert.labels)
	}

	return byName
}

// names lists the alerts that agree with the page in the shared labels, and meet a condition.
func (all alertsByName) names(page model.LabelSet, shared []model.LabelName, meets func(heldAlert) bool) []string {
	var names []string
	for name, alerts := range all {
		if slices.ContainsFunc(alerts.sharing(page, shared...), meets) {
			names = append(names, name)
		}
	}

	return distinct(names)
}

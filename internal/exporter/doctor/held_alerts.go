package doctor

import (
	"context"
	"errors"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// heldAlert is an alert that Alertmanager has, even if it is muted.
type heldAlert struct {
	Fingerprint string
	Labels      model.LabelSet
	StartsAt    time.Time
	EndsAt      time.Time
	Status      struct{ State string }

	ends []route
}

func (a heldAlert) labels() model.LabelSet { return a.Labels }

// isDue reports whether Alertmanager must have tried to send the alert to the receiver at this end of its route.
func (a heldAlert) isDue(end route, now time.Time) bool {
	const slack = 5 * time.Second

	return a.Status.State == "active" && len(end.timeIntervals()) == 0 && now.Sub(a.StartsAt) > end.wait()+slack
}

func nameOf(alert model.LabelSet) string { return string(alert[model.AlertNameLabel]) }

// readHeldAlerts asks for the alerts that can mute a page, delay it, or show that its receiver fails. A usual
// configuration needs no request. The error of a request stays with the inhibit rule or the receiver that needs it.
func (f *facts) readHeldAlerts(ctx context.Context, elections []*election) {
	const perRequest = 50 // receivers; proxies limit the length of an address

	if f.routingErr != nil || f.RulesElsewhere {
		return
	}

	ctx, cancel := context.WithTimeoutCause(ctx, time.Minute, errors.New("the requests took over a minute"))
	defer cancel()

	all := testAlertsOf(f)
	for _, e := range elections {
		all = append(all, pagesOf(f, e)...)
	}

	var followed []model.LabelSet
	for _, p := range filter(all, func(p outgoingPage) bool { return p.err == nil }) {
		followed = append(followed, p.labels)
	}

	var receivers []string
	for _, alert := range followed {
		for _, end := range filter(f.routing.Route.follow(alert), f.needsAlerts) {
			receivers = append(receivers, end.Receiver)
		}
	}

	f.routing.receiverErrs = map[string]error{}
	for some := range slices.Chunk(distinct(receivers), perRequest) {
		f.routing.readAlertsOf(ctx, some)
	}

	f.routing.readSources(ctx, followed)
}

// needsAlerts reports whether the answer for this end of a route depends on the alerts of its receiver.
func (f *facts) needsAlerts(end route) bool {
	return isLong(end.Interval) || f.mayFail(end.Receiver)
}

// readAlertsOf asks for the alerts of several receivers at once. If that is too much, it halves them, so that no
// receiver's answer depends on the others.
func (r *routing) readAlertsOf(ctx context.Context, receivers []string) {
	var patterns []string
	for _, name := range receivers {
		patterns = append(patterns, regexp.QuoteMeta(name))
	}

	err := r.addAlerts(ctx, url.Values{"receiver": {strings.Join(patterns, "|")}})
	if half := len(receivers) / 2; half > 0 && errors.Is(err, errTooLarge) {
		r.readAlertsOf(ctx, receivers[:half])
		r.readAlertsOf(ctx, receivers[half:])

		return
	}

	for _, name := range receivers {
		r.receiverErrs[name] = err
	}
}

// readSources asks for the sources of each inhibit rule that can mute one of the alerts.
func (r *routing) readSources(ctx context.Context, alerts []model.LabelSet) {
	asked := map[string]error{}
	for i, inhibit := range r.InhibitRules {
		if !slices.ContainsFunc(alerts, inhibit.canMute) {
			continue
		}

		selection := matching(inhibit.source())
		key := selection.Encode()
		if _, isAsked := asked[key]; !isAsked {
			asked[key] = r.addAlerts(ctx, selection)
		}
		r.InhibitRules[i].sourcesErr = asked[key]
	}
}

// addAlerts keeps each alert once, however many answers have it.
func (r *routing) addAlerts(ctx context.Context, selection url.Values) error {
	alerts, err := r.readAlerts(ctx, selection)

	isKept := map[string]bool{}
	for _, a := range r.alerts {
		isKept[a.Fingerprint] = true
	}
	r.alerts = append(r.alerts, filter(alerts, func(a heldAlert) bool { return !isKept[a.Fingerprint] })...)

	return err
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

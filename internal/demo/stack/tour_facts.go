package stack

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The facts for which the tour waits. Each returns nil if it is true, or else says why it is not.

// healthy means that everything runs, one replica leads, and Prometheus is not about to page.
func (t *tour) healthy(ctx context.Context) error {
	switch {
	case len(t.stopped) > 0:
		return fmt.Errorf("the demo has not restarted %s", strings.Join(slices.Sorted(maps.Keys(t.stopped)), " and "))
	case !t.seen.Agrees():
		return errors.New(t.state())
	case len(t.seen.unready) > 0:
		return errors.New(t.seen.String())
	}
	return t.inPrometheus(ctx, `sum(plexsphere_background_leader) == 1 unless on () ALERTS{severity="critical"}`,
		"Prometheus does not see exactly one leader, or a page is still pending or firing")
}

// replaced means that the demo is healthy with another leader than old, and that nobody was paged.
func (t *tour) replaced(ctx context.Context, old string) error {
	if len(t.pages) > 0 {
		return errors.New("somebody was paged")
	}
	if t.seen.Holder == old {
		return fmt.Errorf("no other replica has taken over: %s", t.state())
	}
	return t.healthy(ctx)
}

// shows means that the gauge has this sum, and that the exporter sees this holder.
func (t *tour) shows(sum int, holder string) error {
	if len(t.seen.claims) != sum || t.seen.Holder != holder {
		return fmt.Errorf("the fault does not show: %s", t.state())
	}
	return nil
}

// paged means that Alertmanager has sent the page.
func (t *tour) paged(ctx context.Context, page string) error {
	if t.pages[page] == Firing {
		return nil
	}
	if err := t.inPrometheus(ctx, fmt.Sprintf(`ALERTS{alertname=%q,alertstate="firing"}`, page),
		page+" does not fire in Prometheus: "+t.state()); err != nil {
		return err
	}
	return fmt.Errorf("%s fires in Prometheus, but Alertmanager has not sent it", page)
}

// resolved means that the demo is healthy, and that Alertmanager has resolved each page of this step.
func (t *tour) resolved(ctx context.Context) error {
	if err := t.healthy(ctx); err != nil {
		return err
	}
	for page, status := range t.pages {
		if status == Firing {
			return fmt.Errorf("%s has ended in Prometheus, but Alertmanager has not resolved it", page)
		}
	}
	return nil
}

// inPrometheus means that the query has a result. The text says what it means if there is none.
func (t *tour) inPrometheus(ctx context.Context, promql, text string) error {
	_, found, err := t.monitor.Query(ctx, promql)
	if err != nil {
		return errors.New("no answer comes from Prometheus") // err would repeat the whole query
	}
	if !found {
		return errors.New(text)
	}
	return nil
}

package main

import (
	"context"

	"github.com/plexsphere/leader-exporter/internal/exporter/targets"
	"github.com/plexsphere/leader-exporter/internal/exporter/web"
)

// eventsOf returns the changes of the targets for /api/v1/events. The streams end with ctx.
//
// Deprecated: Clients should poll /api/v1/locks and /api/v1/terms.
func eventsOf(ctx context.Context, set *targets.Set) *web.Events {
	events := web.NewEvents()
	set.Observe(events)
	context.AfterFunc(ctx, events.Close)
	return events
}

package leader_test

import (
	"context"
	"log/slog"
	"os"
	"time"

	"github.com/plexsphere/leader-exporter/leader"
)

// If this replica cannot send mail, another one may. So it gives up leadership, and does not lead for a minute.
// Return no error for one bad mail, or each replica steps down in turn, and nobody leads.
func ExampleElector_StepDown() {
	var elector *leader.Elector // created with leader.New
	var sendMail func(context.Context) error
	ctx := context.Background()

	if _, err := elector.Do(ctx, sendMail); err != nil {
		if err := elector.StepDown(ctx, time.Minute); err != nil {
			slog.New(slog.NewTextHandler(os.Stderr, nil)).WarnContext(ctx, "step down", slog.Any("error", err))
		}
	}
}

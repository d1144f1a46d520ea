package replica

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/schedule"
)

// buildJob adds a scheduled job, which gives the signing key a new version each minute. Unlike the passes of the loops,
// its statement would do harm if it ran twice.
func (rt *Runtime) buildJob(context.Context) error {
	const name = "sse-signing-key-rotation"
	fault := rt.withFault(name, func(context.Context) error { return nil })
	job, err := schedule.NewTx(schedule.Config{
		Name: name, Spec: "* * * * *", Timeout: 30 * time.Second,
		Pool: rt.pool, Leader: rt.Leader, Logger: rt.logger, Registerer: rt.registry,
	}, func(ctx context.Context, tx pgx.Tx, _ time.Time) error {
		if _, err := tx.Exec(ctx, "UPDATE sse_signing_key SET version = version + 1"); err != nil {
			return err
		}
		return fault(ctx)
	})
	if err != nil {
		return err
	}
	return rt.add(name, job.Run)
}

package jobs

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/pgconnect"
)

// applicationName tells the session from the watcher's, unless the connection string sets a name.
const applicationName = "leader-exporter-jobs"

// These limits keep a malicious server from filling the memory. They leave room for all that jobtable reads.
const (
	maxMessage  = 1 << 20
	maxReceived = 34 << 20
)

// connect opens a connection to a database of the server.
func connect(ctx context.Context, base *pgx.ConnConfig, database string) (*pgconn.PgConn, error) {
	config := base.Config.Copy()
	config.Database = database
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], applicationName)
	pgconnect.LimitInput(config, maxMessage, maxReceived)
	pgconnect.ShareTimeout(ctx, config)
	return pgconn.ConnectConfig(ctx, config)
}

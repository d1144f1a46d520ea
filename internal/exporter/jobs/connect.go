package jobs

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"sync/atomic"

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
	config.Database, config.MaxProtocolMessageBodyLen = database, maxMessage
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], applicationName)
	config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := base.DialFunc(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return &limitedConn{Conn: conn}, nil
	}
	pgconnect.ShareTimeout(ctx, config)
	return pgconn.ConnectConfig(ctx, config)
}

// limitedConn fails after it has received more than maxReceived.
type limitedConn struct {
	net.Conn
	received atomic.Int64 // pgx may read in the background
}

func (c *limitedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.received.Add(int64(n)) > maxReceived {
		return 0, fmt.Errorf("the server sent more than %d MiB", maxReceived>>20)
	}
	return n, err
}

package lockwatch

import (
	"context"
	"crypto/rand"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/safesql"
)

// preparation is what a connection knows about preparing its statement. The server takes longer to plan a reading of
// pg_locks than to run it.
type preparation struct {
	isDirect bool   // the last answer came from the backend that the connection was told to have
	isOff    bool   // another backend has answered, or the prepared statement has failed
	name     string // empty until the statement is prepared
}

// read reads pg_locks. On a direct connection, the server plans that only for the first two readings. PREPARE and
// EXECUTE share one message with the settings, which the protocol's own prepared statements cannot.
func (c *connection) read(ctx context.Context) (*pgconn.Result, error) {
	if p := &c.preparation; p.isDirect && !p.isOff {
		message := c.settings
		if p.name == "" {
			p.name = "read_pg_locks_" + rand.Text()
			message += "PREPARE " + p.name + " AS " + c.statement + "; "
		}

		result, err := safesql.Query(ctx, c.PgConn, message+"EXECUTE "+p.name)
		if !isServerError(err) || c.IsClosed() {
			return result, err
		}
		p.isOff = true // the server has lost the statement, or it has to change
	}

	return safesql.Query(ctx, c.PgConn, c.settings+c.statement)
}

// answeredBy records which backend has answered. It reports whether that is the connection's own.
func (c *connection) answeredBy(backendPID uint32) (isDirect bool) {
	p := &c.preparation
	p.isDirect = backendPID == c.PID()
	p.isOff = p.isOff || !p.isDirect
	return p.isDirect
}

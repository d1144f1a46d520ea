package locklist

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/exporter/config"
	"github.com/plexsphere/leader-exporter/internal/pgconnect"
	"github.com/plexsphere/leader-exporter/internal/safesql"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// maxReceived keeps a malicious server from filling the memory. A full list has less than 1 MiB.
const maxReceived = 4 << 20

// session is the connection of a target.
type session struct {
	config.Target
	facts
	index   int // of the target
	timeout time.Duration
	conn    *pgconn.PgConn
	server  string // identifies the running server; empty if that is unknown
	err     error  // of open
}

// facts is the result of factsSQL.
type facts struct {
	Database   string `json:"database"`
	InRecovery bool   `json:"in_recovery"`
	SeesAll    bool   `json:"sees_all"`
}

const (
	factsSQL = `SELECT current_database() AS database, current_setting('in_hot_standby', true) = 'on' AS in_recovery,
		pg_has_role('pg_read_all_stats', 'USAGE') AS sees_all`
	// An address does not identify a server, and a standby has the system identifier of its primary.
	serverSQL = `SELECT concat(pg_postmaster_start_time(), ' ', current_setting('port')) AS id`
)

// openInTurn opens the session and offers it as a reader. Its turn lasts until a spare connection is closed.
func (s *session) openInTurn(ctx context.Context, queue *logins, chosen *readers) error {
	waiting, cancel := s.withTimeout(ctx, lockwatch.DefaultPollTimeout)
	defer cancel()

	base, err := s.Source.Connector(waiting)()
	if err != nil {
		return withCause(waiting, err)
	}

	done := queue.await(waiting, address{base.Host, base.Port})
	defer done()
	defer chosen.offer(s)

	return s.open(ctx, base.Config.Copy())
}

// withCause adds why ctx has ended, if it has.
func withCause(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return fmt.Errorf("%w: %w", context.Cause(ctx), err)
	}
	return err
}

// open connects, and asks where the connection leads.
func (s *session) open(ctx context.Context, settings *pgconn.Config) error {
	ctx, cancel := s.withTimeout(ctx, lockwatch.DefaultPollTimeout)
	defer cancel()

	if err := s.connect(ctx, settings); err != nil {
		return withCause(ctx, err)
	}

	found, err := query[facts](ctx, s, factsSQL)
	if err != nil || len(found) != 1 {
		return cmp.Or(err, errInvalidResponse)
	}
	s.facts = found[0]

	servers, err := query[struct{ ID string }](ctx, s, serverSQL)
	if len(servers) == 1 {
		s.server = servers[0].ID
	}
	if s.isRefusal(err) {
		return nil
	}

	return err
}

// watchesIn returns the databases in which the target watches the key.
func (s *session) watchesIn(key lockkey.Key) (datnames []string) {
	for _, lock := range s.Locks {
		if lock.Key == key && len(lock.Databases) == 0 {
			datnames = append(datnames, s.Database)
		} else if lock.Key == key {
			datnames = append(datnames, lock.Databases...)
		}
	}
	return datnames
}

// withTimeout applies the configured timeout, or else the standard one.
func (s *session) withTimeout(ctx context.Context, standard time.Duration) (context.Context, context.CancelFunc) {
	timeout := cmp.Or(s.timeout, standard)
	return context.WithTimeoutCause(ctx, timeout, fmt.Errorf("no answer within %v, see --poll.timeout", timeout))
}

func (s *session) connect(ctx context.Context, settings *pgconn.Config) (err error) {
	settings.RuntimeParams["application_name"] = cmp.Or(settings.RuntimeParams["application_name"], "leader-exporter")
	pgconnect.LimitInput(settings, maxReceived, maxReceived)
	pgconnect.ShareTimeout(ctx, settings)
	s.conn, err = pgconn.ConnectConfig(ctx, settings)
	return err
}

func (s *session) close() {
	if s.conn != nil {
		safesql.Close(s.conn)
	}
}

// rowsSQL returns each row of a statement as JSON, with names as the bytes that the server stores. Without work_mem, a
// large lock table goes through a temporary file.
const rowsSQL = `SET LOCAL statement_timeout = %d; SET TRANSACTION READ ONLY; SET LOCAL work_mem = '64MB';
SET LOCAL DateStyle = ISO; SET LOCAL TimeZone = UTC; SET LOCAL client_encoding = SQL_ASCII;
SELECT to_json(r) FROM (%s) AS r`

// errInvalidResponse is the error for a result that PostgreSQL never returns.
var errInvalidResponse = errors.New("invalid response from the server")

// query returns the rows of a statement. The server gives up at the deadline of ctx too.
func query[Row any](ctx context.Context, s *session, sql string) ([]Row, error) {
	deadline, _ := ctx.Deadline()
	result, err := safesql.Query(ctx, s.conn, fmt.Sprintf(rowsSQL, max(1, time.Until(deadline).Milliseconds()), sql))
	if err != nil {
		return nil, err
	}
	if len(result.Rows) > maxLocks {
		return nil, errInvalidResponse
	}

	rows := make([]Row, len(result.Rows))
	for i, values := range result.Rows {
		if len(values) != 1 || json.Unmarshal(values[0], &rows[i]) != nil {
			return nil, errInvalidResponse
		}
	}

	return rows, nil
}

// queryRoles is query for a statement with pg_get_userbyid. Some servers refuse that function, and others pg_roles.
func queryRoles[Row any](ctx context.Context, s *session, sql string) ([]Row, error) {
	rows, err := query[Row](ctx, s, sql)
	if s.isRefusal(err) {
		return query[Row](ctx, s, strings.ReplaceAll(sql, "pg_get_userbyid(", "(SELECT rolname FROM pg_roles WHERE oid = "))
	}
	return rows, err
}

// isRefusal reports whether the server has refused a statement, as some managed ones do with certain functions. The
// session can then go on.
func (s *session) isRefusal(err error) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && refusal.Code != "57014" && !s.conn.IsClosed() // 57014 is a timeout
}

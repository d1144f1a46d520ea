package config

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/safesql"
)

// roleSQL takes on a role if that shows the details of other sessions. The role in an application's connection string
// often sees less than its login. Behind a pooler, the process ID differs, and the role would stay for other clients.
const roleSQL = `SELECT set_config('role', rolname, false) FROM pg_roles
WHERE encode(convert_to(rolname, getdatabaseencoding()), 'hex') = '%x' AND pg_backend_pid() = %d
	AND pg_has_role(oid, 'pg_read_all_stats', 'USAGE') AND NOT pg_has_role('pg_read_all_stats', 'USAGE')`

// applyRole makes each connection take on the role of the connection string. If the server refuses, the login stays.
func (p *parsed) applyRole() {
	role := roleOf(p.config.RuntimeParams)
	if role == "" {
		return
	}

	p.warn("role applies only if it adds pg_read_all_stats, and not behind a pooler: grant the rights to the login")
	p.config.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		_, err := safesql.Query(ctx, conn, fmt.Sprintf(roleSQL, role, conn.PID()))
		if refusal := new(pgconn.PgError); errors.As(err, &refusal) && !conn.IsClosed() {
			return nil
		}
		return err
	}
}

// roleOf returns the setting role. As in PostgreSQL, the key overrides options.
func roleOf(params map[string]string) (role string) {
	for _, option := range optionSetting.FindAllStringSubmatch(params["options"], -1) {
		if _, value, _ := strings.Cut(option[0], "="); strings.EqualFold(option[1], "role") {
			role = unescape(value)
		}
	}

	for key, value := range params {
		if strings.EqualFold(key, "role") {
			role = value
		}
	}

	return role
}

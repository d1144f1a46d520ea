package schedule

import (
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
)

// repair returns what to append to the error.
func (o *operation) repair(v verb, err error) string {
	switch {
	case errors.Is(err, ErrRunning) && v == verbRun:
		return " already, so nothing has changed"
	case errors.Is(err, ErrRunning):
		return ": pause it, and try again when the run has ended"
	case errors.Is(err, jobtable.ErrNoAttempts):
		return ": run schedule.AttemptsSQL in the schema of the jobs, and grant the service's role SELECT, INSERT and UPDATE"
	case code(err) == codeLockTimeout:
		return ": another session, such as a migration, has locked the table or the row: try again when it has ended"
	case isRowSecurity(err):
		return ": the table has row security: use a role with a policy for all its rows"
	case code(err) == codeNoKey:
		return ": " + repairForKey(o.tables.Attempts)
	case code(err) == codeNoRight && o.tables.DueTimes != "":
		return ": use a role that may change jobs, or run " + o.grant(v)
	default:
		return ""
	}
}

// grant returns the statements that give the role all rights that the operation needs.
func (o *operation) grant(v verb) string {
	rights := "SELECT, INSERT, UPDATE"
	if v == verbRemove {
		rights += ", DELETE"
	}

	tables := o.tables.DueTimes
	if o.hasAttempts() {
		tables += ", " + o.tables.Attempts
	}

	grant := fmt.Sprintf("GRANT %s ON %s TO %s", rights, tables, o.tables.Role)
	if !strings.HasPrefix(o.tables.Grant, "GRANT USAGE") {
		return grant
	}

	schema := pgx.Identifier{o.tables.Schema}.Sanitize()
	return fmt.Sprintf("GRANT USAGE ON SCHEMA %s TO %s; %s", schema, o.tables.Role, grant)
}

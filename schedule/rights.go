package schedule

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/jobtable"
)

// refusedError says that the role lacks a right for a statement of the library, and not for one of the job.
type refusedError struct{ error }

func (e refusedError) Unwrap() error { return e.error }

// withRepair adds to a refusal all that the role lacks, so that one repair is enough.
func (j *Job) withRepair(term context.Context, err error) error {
	if !errors.As(err, new(refusedError)) {
		return err
	}
	var repair string
	_ = j.try(term, nil, j.firstLimit(term), unguarded(func(ctx context.Context, conn *pgxpool.Conn) (err error) {
		repair, err = jobtable.RepairForJobs(ctx, conn.Conn().PgConn(), j.config.Schema, j.table)
		return err
	}))
	if repair == "" {
		return err
	}
	return fmt.Errorf("%w: %s", err, repair)
}

// isRowSecurity reports whether a policy has refused a row. That has the SQLSTATE of a missing right, but no GRANT
// repairs it.
func isRowSecurity(err error) bool {
	server, ok := errors.AsType[*pgconn.PgError](err)
	return ok && server.Code == codeNoRight && server.Routine == "ExecWithCheckOptions"
}

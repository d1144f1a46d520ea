package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/plexsphere/leader-exporter/internal/termctx"
	"github.com/plexsphere/leader-exporter/leader"
)

// TableSQL creates the table of due times. The first job that finds no table runs it. Run it in a migration if the role
// of your service may not create tables, and grant that role SELECT, INSERT and UPDATE.
const TableSQL = `CREATE TABLE IF NOT EXISTS plexsphere_schedule (
	election     text NOT NULL, -- the key of its lock
	name         text NOT NULL,
	spec         text NOT NULL,
	zone         text NOT NULL,
	next_due     timestamptz NOT NULL CHECK (pg_catalog.isfinite(next_due)),
	last_due     timestamptz, -- of the last successful run
	last_success timestamptz, -- when that run began
	missed       bigint NOT NULL DEFAULT 0,
	PRIMARY KEY (election, name)
)`

// The statements run with the application's search_path. So they name the schema of functions and operators,
// because other roles may have put their own there.
const (
	tableName = "plexsphere_schedule"
	findSQL   = `SELECT pg_catalog.quote_ident(current_user), coalesce(identity, '')
		FROM pg_catalog.pg_identify_object('pg_catalog.pg_class'::pg_catalog.regclass, pg_catalog.to_regclass($1), 0)`
	isJob   = `election OPERATOR(pg_catalog.=) $1 AND name OPERATOR(pg_catalog.=) $2`
	readSQL = `SELECT pg_catalog.clock_timestamp(), next_due, last_due, last_success, coalesce(spec, ''),
		coalesce(zone, ''), coalesce(missed, 0) FROM (SELECT) AS one LEFT JOIN %s ON ` + isJob
	insertSQL = `INSERT INTO %s (election, name, spec, zone, next_due) VALUES ($1, $2, $3, $4, $5)
		ON CONFLICT DO NOTHING`
	updateSQL = `UPDATE %s SET spec = $3, zone = $4, next_due = $5, last_due = $6, last_success = $7,
		missed = $8 WHERE ` + isJob + ` AND next_due OPERATOR(pg_catalog.=) $9`
)

// tableTimeout limits the statements about the row, so that a connection that hangs does not stop the job for good.
const tableTimeout = time.Minute

var errChanged = errors.New("the job's row has changed since it was read")

// row is what the table has about a job. A time that is NULL is zero.
type row struct {
	spec, zone                string
	due, lastDue, lastSuccess time.Time
	missed                    int64
}

// read returns the job's row and the database's time. It creates the table if there is none.
func (j *Job) read(term context.Context) (r row, now time.Time, err error) {
	term, cancel := context.WithTimeout(term, tableTimeout)
	defer cancel()
	var due, lastDue, lastSuccess pgtype.Timestamptz
	if j.table == "" {
		if err := j.findTable(term); err != nil {
			return r, now, err
		}
	}
	err = j.config.Pool.QueryRow(term, fmt.Sprintf(readSQL, j.table), termctx.From(term).Election, j.config.Name).
		Scan(&now, &due, &lastDue, &lastSuccess, &r.spec, &r.zone, &r.missed)
	if code(err) == codeNoTable {
		j.table = ""
	}
	r.due, r.lastDue, r.lastSuccess = due.Time, lastDue.Time, lastSuccess.Time
	return r, now, j.explain("read", err)
}

// findTable sets table and role, so that a later change of the search_path cannot lead to a second table.
func (j *Job) findTable(term context.Context) error {
	name := tableName
	if j.config.Schema != "" {
		name = pgx.Identifier{j.config.Schema, name}.Sanitize()
	}
	find := func() error { return j.config.Pool.QueryRow(term, findSQL, name).Scan(&j.role, &j.table) }
	err := find()
	if err == nil && j.table == "" {
		_, errCreate := j.config.Pool.Exec(term, strings.Replace(TableSQL, tableName, name, 1)) // another job may be quicker
		if err = find(); err == nil && j.table == "" {
			return fmt.Errorf("schedule: create table %s: %w: run schedule.TableSQL as a role that may, and let %s use "+
				"its schema", name, cmp.Or(errCreate, errors.New("the search_path has changed")), j.role)
		}
	}
	return j.explain("find", err)
}

// write replaces the row, but only if it still has the due time that was read. Then it runs work, if there is any, in
// the same guarded transaction.
func (j *Job) write(term context.Context, read, r row, work func(pgx.Tx) error) error {
	if work == nil {
		var cancel context.CancelFunc
		term, cancel = context.WithTimeout(term, tableTimeout)
		defer cancel()
	}
	statement, values := insertSQL, []any{termctx.From(term).Election, j.config.Name, r.spec, r.zone, r.due}
	if !read.due.IsZero() {
		statement, values = updateSQL, append(values, nullable(r.lastDue), nullable(r.lastSuccess), r.missed, read.due)
	}
	return leader.BeginTxFunc(term, j.config.Pool, pgx.TxOptions{IsoLevel: j.config.IsoLevel}, func(tx pgx.Tx) error {
		switch tag, err := tx.Exec(term, fmt.Sprintf(statement, j.table), values...); {
		case err != nil:
			return j.explain("write", err)
		case tag.RowsAffected() == 0:
			return errChanged
		case work == nil:
			return nil
		default:
			return work(tx)
		}
	})
}

func nullable(t time.Time) pgtype.Timestamptz { return pgtype.Timestamptz{Time: t, Valid: !t.IsZero()} }

// From the manual, "PostgreSQL Error Codes".
const (
	codeNoTable = "42P01"
	codeNoRight = "42501"
)

func code(err error) string {
	if server, ok := errors.AsType[*pgconn.PgError](err); ok {
		return server.Code
	}
	return ""
}

func (j *Job) explain(verb string, err error) error {
	switch {
	case err == nil:
		return nil
	case code(err) == codeNoRight && j.table != "":
		return fmt.Errorf("schedule: %s due time: %w: the role needs GRANT SELECT, INSERT, UPDATE ON %s TO %s",
			verb, err, j.table, j.role)
	default:
		return fmt.Errorf("schedule: %s due time: %w", verb, err)
	}
}

package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/guardtx"
	"github.com/plexsphere/leader-exporter/internal/jobtable"
	"github.com/plexsphere/leader-exporter/internal/poolqueue"
	"github.com/plexsphere/leader-exporter/internal/termctx"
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
	tableName = jobtable.DueTimes
	findSQL   = `SELECT pg_catalog.quote_ident(current_user), coalesce(identity, '')
		FROM pg_catalog.pg_identify_object('pg_catalog.pg_class'::pg_catalog.regclass, pg_catalog.to_regclass($1), 0)`
	isJob   = `election OPERATOR(pg_catalog.=) $1 AND name OPERATOR(pg_catalog.=) $2`
	readSQL = `SELECT pg_catalog.clock_timestamp(), next_due, last_due, last_success, coalesce(spec, ''),
		coalesce(zone, ''), coalesce(missed, 0), pg_catalog.count(*) OVER ()
		FROM (SELECT) AS one LEFT JOIN %s ON ` + isJob
	addKeySQL = `ALTER TABLE %s ADD PRIMARY KEY (election, name)`
	// writeSQL always finds the row by the primary key. An UPDATE would scan the small table, so serializable jobs would
	// abort each other. It also fails while a restore has not yet added the key.
	writeSQL = `INSERT INTO %s AS stored (election, name, spec, zone, next_due, last_due, last_success, missed)
		VALUES ($1, $2, $3, $4, $5, $6, $7, $8) ON CONFLICT (election, name) DO UPDATE
		SET spec = $3, zone = $4, next_due = $5, last_due = $6, last_success = $7, missed = $8
		WHERE stored.next_due OPERATOR(pg_catalog.=) $9 OR stored.next_due OPERATOR(pg_catalog.=) $10`
)

var errChanged = errors.New("the job's row has changed since it was read")

// row is what the table has about a job. A time that is NULL is zero.
type row struct {
	spec, zone                string
	due, lastDue, lastSuccess time.Time
	missed                    int64
	attempt                   attempt // only if the job is due
}

// read returns the job's row and the database's time. It creates the table if there is none.
func (j *Job) read(term context.Context) (r row, now time.Time, err error) {
	err = j.retryOnTimeout(term, nil, unguarded(func(ctx context.Context, conn *pgxpool.Conn) (err error) {
		r, now, err = j.readOn(ctx, conn)
		return err
	}))
	return r, now, err
}

func (j *Job) readOn(term context.Context, conn *pgxpool.Conn) (r row, now time.Time, err error) {
	var due, lastDue, lastSuccess pgtype.Timestamptz
	var rows int
	if j.table == "" {
		if err := j.findTable(term, conn); err != nil {
			return r, now, err
		}
	}
	err = conn.QueryRow(term, fmt.Sprintf(readSQL, j.table), termctx.From(term).Election, j.config.Name).
		Scan(&now, &due, &lastDue, &lastSuccess, &r.spec, &r.zone, &r.missed, &rows)
	if code(err) == codeNoTable {
		j.table = ""
	}
	if due.Valid {
		j.sawRow.Store(true)
	}
	if rows > 1 {
		return row{}, now, fmt.Errorf("schedule: read due time: the job has %d rows, because the table has no primary "+
			"key: delete all but the one with the latest last_due, and run "+addKeySQL, rows, j.table)
	}
	r.due, r.lastDue, r.lastSuccess = due.Time, lastDue.Time, lastSuccess.Time
	if err != nil {
		return r, now, j.explain("read", err)
	}
	j.cache = j.sharedCache(term)
	isDue := due.Valid && !r.due.After(now)
	attempts, err := j.cache.findAttempts(term, j, conn, isDue)
	if attempts != "" && isDue {
		r.attempt, err = j.readAttempt(term, conn, attempts, r)
	}
	return r, now, err
}

// findTable sets table and role, so that a later change of the search_path cannot lead to a second table.
func (j *Job) findTable(term context.Context, conn *pgxpool.Conn) error {
	name := j.wantedTable()
	find := func() error { return conn.QueryRow(term, findSQL, name).Scan(&j.role, &j.table) }
	err := find()
	if err == nil && j.table == "" {
		if j.vanished.IsZero() && j.sawRow.Load() {
			j.vanished = time.Now()
		}
		// A restore drops the table and then creates it, which fails if a job was quicker.
		if time.Since(j.vanished) < 2*interval(term) {
			return fmt.Errorf("schedule: table %s has vanished: the job creates it unless a restore does so soon", name)
		}
		errCreate := j.createTable(term, conn, TableSQL, tableName, name) // another job may be quicker
		if err = find(); err == nil && j.table == "" {
			return fmt.Errorf("schedule: create table %s: %w: run schedule.TableSQL and schedule.AttemptsSQL as a role that "+
				"may, and grant %s USAGE on their schema and SELECT, INSERT, UPDATE on both tables",
				name, cmp.Or(errCreate, errors.New("the search_path has changed")), j.role)
		}
	}
	if err == nil {
		j.vanished = time.Time{}
	}
	return j.explain("find", err)
}

// createTable runs the statement for the table of that name. It logs that, because a tool that has dropped the table
// has also dropped the due times or the pauses. It fails if the table exists, so that only its creator logs.
func (j *Job) createTable(term context.Context, conn *pgxpool.Conn, statement, plainName, name string) error {
	_, err := conn.Exec(term, strings.Replace(statement, "IF NOT EXISTS "+plainName, name, 1))
	if err == nil {
		j.runner.Logger.InfoContext(term, "background jobs have created a table", slog.String("table", name),
			slog.String("hint", "if it existed before, its due times or pauses are lost"))
	}
	return err
}

// wantedTable returns the table's name for the search_path to resolve.
func (j *Job) wantedTable() string {
	if j.config.Schema == "" {
		return tableName
	}
	return pgx.Identifier{j.config.Schema, tableName}.Sanitize()
}

// write replaces the row, but only if it still has the due time that was read. Then it runs work, if there is any, in
// the same guarded transaction. The row comes first, so that work which commits by itself is not repeated for ever.
func (j *Job) write(term context.Context, slot *poolqueue.Slot, read, r row, work func(pgx.Tx) error) (result error) {
	var written time.Time // the due time that the row has if an earlier attempt has committed without an answer
	err := j.retryOnTimeout(term, slot, func(ctx context.Context, conn *poolqueue.Conn, limit *time.Timer) error {
		hasWorked := false
		err := guardtx.RunOn(ctx, conn, pgx.TxOptions{IsoLevel: j.config.IsoLevel}, func(tx pgx.Tx) error {
			switch tag, err := tx.Exec(ctx, fmt.Sprintf(writeSQL, j.table), termctx.From(term).Election, j.config.Name,
				r.spec, r.zone, r.due, nullable(r.lastDue), nullable(r.lastSuccess), r.missed, nullable(read.due),
				nullable(written)); {
			case err != nil:
				return j.explain("write", err)
			case tag.RowsAffected() == 0:
				return errChanged
			case work == nil:
				written = r.due
				return nil
			case !limit.Stop(): // the limit must neither end the work nor repeat it
				return poolqueue.ErrNoAnswer
			}
			hasWorked = true
			defer limit.Reset(j.firstLimit(term)) // for the rollback
			return work(tx)
		})
		if hasWorked {
			result, err = err, nil
		}
		return err
	})
	return cmp.Or(err, result)
}

func nullable(t time.Time) pgtype.Timestamptz { return pgtype.Timestamptz{Time: t, Valid: !t.IsZero()} }

// From the manual, "PostgreSQL Error Codes".
const (
	codeNoTable = "42P01"
	codeNoKey   = "42P10"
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
	case code(err) == codeNoRight:
		return fmt.Errorf("schedule: %s due time: %w", verb, refusedError{err})
	case code(err) == codeNoKey:
		return fmt.Errorf("schedule: %s due time: %w: the table has no primary key: unless a restore is about to add it, "+
			"run "+addKeySQL, verb, err, j.table)
	default:
		return fmt.Errorf("schedule: %s due time: %w", verb, err)
	}
}

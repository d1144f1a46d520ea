// Package workload defines the demo's background loops in SQL and verifies what they did.
package workload

import (
	"context"
	_ "embed" // of the schema
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

//go:embed schema.sql
var schema string

//go:embed migrate.sql
var migration string

// migrationLock is the advisory lock that serializes Create. It is a bigint key, so it differs from the election's
// two-int4 key.
const migrationLock = 1886156915

// Create creates the tables, or migrates those of format 1. If they are up to date, it takes no lock on them, so it
// never blocks the loops of other replicas.
func Create(ctx context.Context, pool *pgxpool.Pool) error {
	err := pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, "SELECT pg_advisory_xact_lock($1)", int64(migrationLock)); err != nil {
			return err
		}
		var exists, isCurrent bool
		err := tx.QueryRow(ctx, "SELECT to_regclass('passes') IS NOT NULL, to_regclass('processed') IS NOT NULL").
			Scan(&exists, &isCurrent)
		switch {
		case err != nil || isCurrent:
		case exists:
			_, err = tx.Exec(ctx, migration)
		default:
			_, err = tx.Exec(ctx, schema)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("workload: create the schema: %w", err)
	}
	return nil
}

// Origin is the role of the replica that runs a pass.
type Origin string

// Values of Origin.
const (
	Boot    Origin = "boot"    // on any replica, before it is ready
	Leader  Origin = "leader"  // on the leader
	Replica Origin = "replica" // on a replica that does not lead
)

// Database is a pool or a transaction.
type Database interface {
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}

// Run runs one pass: it processes the due rows, records the pass, and returns the number of rows. fence is 0 outside a
// term.
func (l Loop) Run(ctx context.Context, db Database, origin Origin, fence uint64) (rows int, err error) {
	var ctes, ids []string
	for i, j := range l.jobs {
		ctes = append(ctes, fmt.Sprintf("job%d AS (%s)", i, j.process))
		ids = append(ids, fmt.Sprintf("SELECT id FROM job%d", i))
	}
	err = db.QueryRow(ctx, "WITH "+strings.Join(ctes, ", ")+` INSERT INTO passes (loop, origin, fence, ids)
		SELECT $2::text, $1::text, nullif($3::bigint, 0), coalesce(array_agg(id), '{}')
		FROM (`+strings.Join(ids, " UNION ALL ")+`) AS processed RETURNING cardinality(ids)`,
		string(origin), l.Name, int64(fence)).Scan(&rows)
	if err != nil {
		return 0, fmt.Errorf("workload: %s: %w", l.Name, err)
	}
	return rows, nil
}

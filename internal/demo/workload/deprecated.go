package workload

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Only returns the loop with one of its jobs.
//
// Deprecated: Only for cmd/plexsphere-demo/work.
func (l Loop) Only(job int) Loop {
	l.jobs = l.jobs[job : job+1]
	return l
}

// SeedLoops is Seed for some of the loops.
//
// Deprecated: Only for cmd/plexsphere-demo/work.
func SeedLoops(ctx context.Context, pool *pgxpool.Pool, after time.Duration, loops ...Loop) error {
	return pool.AcquireFunc(ctx, func(conn *pgxpool.Conn) error { return seed(ctx, conn.Conn(), after, loops) })
}

// The checks of Verify, in their order.
//
// Deprecated: Only for cmd/plexsphere-demo/work.
const (
	CheckRows = iota
	CheckLeader
	CheckOverlap
	CheckPace
)

// Findings runs one check of Verify. If args has "until", the checks of passes ignore those that ended later.
//
// Deprecated: Only for cmd/plexsphere-demo/work.
func Findings(ctx context.Context, pool *pgxpool.Pool, check int, args pgx.NamedArgs) ([]string, error) {
	rows, _ := pool.Query(ctx, `WITH passes AS (SELECT * FROM passes WHERE (ended_at > @until) IS NOT TRUE)
		SELECT * FROM (`+checks()[check].query+`) AS findings`, args) // CollectRows returns the error
	findings, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return nil, fmt.Errorf("workload: find %s: %w", checks()[check].what, err)
	}
	return findings, nil
}

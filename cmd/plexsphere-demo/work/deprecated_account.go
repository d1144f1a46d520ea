package work

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/demo/workload"
)

// Outstanding counts the rows of Seed that no step has processed.
func Outstanding(ctx context.Context, pool *pgxpool.Pool) (rows int, err error) {
	const sql = "SELECT count(*) FROM due LEFT JOIN processed USING (loop, id) WHERE loop <> $1 AND ended_at IS NULL"
	if err := pool.QueryRow(ctx, sql, capacity).Scan(&rows); err != nil {
		return 0, fmt.Errorf("work: count rows: %w", err)
	}
	return rows, nil
}

// Account is the result of Close.
type Account struct {
	Due     int            // rows that became due
	Handled map[string]int // processed rows by loop

	findings []string
}

// Close checks that each due row was processed once, and within that time.
func Close(ctx context.Context, pool *pgxpool.Pool, within time.Duration) (Account, error) {
	var a Account
	var swings int
	err := pool.QueryRow(ctx, `SELECT count(*) FILTER (WHERE loop <> $1), count(*) FILTER (WHERE loop = $1),
			(SELECT json_object_agg(loop, n) FROM (SELECT loop, count(DISTINCT id) AS n FROM processed GROUP BY loop) AS l)
		FROM due WHERE due_at <= now()`, capacity).Scan(&a.Due, &swings, &a.Handled)
	if err != nil {
		return a, fmt.Errorf("work: count rows: %w", err)
	}
	a.findings, err = workload.Findings(ctx, pool, workload.CheckRows, pgx.NamedArgs{"max_delay": within})
	a.findings = slices.DeleteFunc(a.findings, func(finding string) bool { return strings.HasPrefix(finding, capacity) })
	if swings > 1 && a.Handled[capacity] == 0 { // one crossing is enough
		a.findings = append(a.findings, fmt.Sprintf("the capacity swung %d times, and no crossing was written", swings))
	}
	delete(a.Handled, capacity)
	return a, err
}

// Err lists the rows that failed the check, and the loops that processed none.
func (a Account) Err() error {
	var errs []error
	for _, finding := range a.findings {
		errs = append(errs, errors.New(finding))
	}
	for _, l := range loopsWithSteps() {
		if a.Handled[l.Name] == 0 {
			errs = append(errs, fmt.Errorf("the loop %s has handled no row", l.Name))
		}
	}
	return errors.Join(errs...)
}

// Hurried lists the loops whose passes overlapped on a replica, or came more often than the cadence allows.
func Hurried(ctx context.Context, pool *pgxpool.Pool, cadence time.Duration) (found []string, err error) {
	args := pgx.NamedArgs{"pass_interval": cadence, "self_paced": []string{Archive().Loop, Mirror().Loop}}
	if found, err = workload.Findings(ctx, pool, workload.CheckOverlap, args); err != nil {
		return nil, err
	}
	frequent, err := workload.Findings(ctx, pool, workload.CheckPace, args)
	return append(found, frequent...), err
}

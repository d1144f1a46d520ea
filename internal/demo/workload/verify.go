package workload

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// Seed inserts rows for each job that become due after this time.
func Seed(ctx context.Context, conn *pgx.Conn, after time.Duration) error {
	var batch pgx.Batch
	for _, l := range Loops() {
		for _, j := range l.jobs {
			batch.Queue("WITH new (id, due_at) AS ("+j.seed+") INSERT INTO due (id, loop, due_at) "+
				"SELECT id, $2, due_at FROM new", after, l.Name)
		}
	}
	if err := conn.SendBatch(ctx, &batch).Close(); err != nil {
		return fmt.Errorf("workload: add rows: %w", err)
	}
	return nil
}

// withTerms defines a table of the terms that leader-exporter recorded.
const withTerms = `WITH term AS (SELECT * FROM jsonb_to_recordset(@terms::jsonb -> 'terms') AS t (
	application_name text, started_after timestamptz, start timestamptz, last_seen timestamptz, "end" timestamptz)) `

// checks returns what Verify checks. Each query returns the violations.
func checks() []struct{ what, query string } {
	return []struct{ what, query string }{
		{"rows not processed once and on time", `
			SELECT format('%s row %s, due at %s, processed %s times: %s', loop, id, due_at, count(ended_at),
				string_agg(format('%s (%s) at %s', replica, origin, ended_at), ', ' ORDER BY ended_at))
			FROM due FULL JOIN processed USING (loop, id)
			WHERE due_at <= now() OR ended_at IS NOT NULL GROUP BY loop, id, due_at
			HAVING due_at IS NULL OR count(ended_at) <> 1
				OR min(ended_at) < due_at OR max(ended_at) > due_at + @max_delay::interval`},
		// A running statement may end a little after the term.
		{"leader passes on a replica that did not lead", withTerms + `
			SELECT format('%s by %s with fence %s at %s', loop, replica, fence, began_at) FROM passes
			WHERE origin = 'leader' AND ended_at >= (SELECT min(start) FROM term) AND (fence IS NULL OR NOT EXISTS (
				SELECT FROM term WHERE application_name = replica AND began_at >= coalesce(started_after, '-infinity')
					AND ended_at <= coalesce("end", 'infinity') + interval '250 ms'))`},
		{"overlapping passes of a loop on one replica", `
			SELECT format('%s by %s at %s', loop, replica, began_at) FROM (
				SELECT *, lag(ended_at) OVER (PARTITION BY loop, replica ORDER BY began_at) AS last_ended
				FROM passes WHERE origin <> 'boot') AS ordered
			WHERE began_at < last_ended`},
		{"loops that ran too often", `
			SELECT format('%s by %s with fence %s: %s passes in %s', loop, replica, fence, count(*),
				max(began_at) - min(began_at))
			FROM passes WHERE origin <> 'boot' AND loop <> ALL (@self_paced) GROUP BY loop, replica, fence
			HAVING count(*) > 2 + extract(epoch FROM max(began_at) - min(began_at) + interval '1 s')
				/ extract(epoch FROM @pass_interval::interval)`}, // after a late pass, the next one seems early
	}
}

// Verify checks what the loops did. It returns a summary, or an error that lists violations.
//
// terms is the response of leader-exporter at /api/v1/terms. interval is the time between two passes of a loop.
// maxDelay is how late a row may be processed. It is also the longest time without a poll of leader-exporter at the
// start or end of a term: after a longer one, the terms are too inexact for the checks.
func Verify(ctx context.Context, conn *pgx.Conn, terms string, interval, maxDelay time.Duration) (string, error) {
	var selfPaced []string
	for _, l := range Loops() {
		if l.Place == WhileLeading {
			selfPaced = append(selfPaced, l.Name)
		}
	}
	args := pgx.NamedArgs{"terms": terms, "pass_interval": interval, "max_delay": maxDelay, "self_paced": selfPaced}
	var problems []error
	for _, check := range checks() {
		rows, _ := conn.Query(ctx, check.query, args) // CollectRows returns the error
		findings, err := pgx.CollectRows(rows, pgx.RowTo[string])
		if err != nil {
			return "", fmt.Errorf("workload: verify: %w", err)
		}
		if n := len(findings); n > 0 {
			few := strings.Join(findings[:min(n, 3)], "; ")
			problems = append(problems, fmt.Errorf("%s (%d): %s", check.what, n, few))
		}
	}
	var due, passes, termCount int
	var gap time.Duration
	if err := conn.QueryRow(ctx, withTerms+`SELECT (SELECT count(*) FROM due WHERE due_at <= now()),
			(SELECT count(*) FROM passes WHERE origin = 'leader'), count(*),
			coalesce(max(greatest(start - started_after, "end" - last_seen)), '0') FROM term`, args).
		Scan(&due, &passes, &termCount, &gap); err != nil {
		return "", fmt.Errorf("workload: verify: %w", err)
	}
	if due == 0 || termCount == 0 || gap > maxDelay {
		problems = append(problems, fmt.Errorf("not enough data: %d due rows, %d terms, no poll of pg_locks for %v",
			due, termCount, gap))
	}
	const summary = "%d due rows were processed once and on time; " +
		"%d passes of the leader's loops in %d terms all ran on the leader"
	return fmt.Sprintf(summary, due, passes, termCount), errors.Join(problems...)
}

package work

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/plexsphere/leader-exporter/internal/demo/workload"
	"github.com/plexsphere/leader-exporter/lockkey"
	"github.com/plexsphere/leader-exporter/lockwatch"
)

// Leaders records who holds the leader's lock. The zero value is ready to use. Safe for concurrent use.
type Leaders struct {
	mu          sync.Mutex // guards the fields below
	terms       []lockwatch.Term
	first, last time.Time // polls, by the server's clock
	worstGap    time.Duration
}

// Watch polls the database with this connection string until ctx ends or a poll fails.
func (l *Leaders) Watch(ctx context.Context, database string) error {
	polling, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	w, err := lockwatch.New(lockwatch.Config{
		ConnConfig:   func() (*pgx.ConnConfig, error) { return pgx.ParseConfig(database) },
		Locks:        []lockwatch.Lock{{Name: "leader", Key: lockkey.BackgroundLeader()}},
		PollInterval: 10 * time.Millisecond, MaxDutyCycle: 1, Logger: slog.New(slog.DiscardHandler),
		OnSnapshot: func(s lockwatch.Snapshot) {
			if s.Err != nil {
				stop(s.Err)
			} else {
				l.record(s)
			}
		},
	})
	if err != nil {
		return err
	}
	if err := w.Run(polling); err != nil || ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("work: watch the lock: %w", context.Cause(polling))
}

func (l *Leaders) record(s lockwatch.Snapshot) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.worstGap = max(l.worstGap, s.ServerTime.Sub(cmp.Or(l.last, s.ServerTime)))
	l.first, l.last = cmp.Or(l.first, s.ServerTime), s.ServerTime
	for _, term := range s.Changes {
		if term.End.IsZero() {
			l.terms = append(l.terms, term)
		} else {
			l.terms[len(l.terms)-1] = term
		}
	}
}

// Looked reports whether a poll has succeeded.
func (l *Leaders) Looked() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.first.IsZero()
}

// Terms counts the terms that polls saw.
func (l *Leaders) Terms() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.terms)
}

// WorstGap returns the longest time between two polls.
func (l *Leaders) WorstGap() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.worstGap
}

// Trespasses counts the leader's passes between the first and the last poll. It lists those without a fence, and those
// of a replica that did not lead. afterwards is how long a pass may outlast its term.
func (l *Leaders) Trespasses(ctx context.Context, pool *pgxpool.Pool, afterwards time.Duration,
) (checked int, found []string, err error) {
	const tolerated = 250 * time.Millisecond // by the check itself
	l.mu.Lock()
	terms := []map[string]any{{"start": l.first}} // the check begins with the earliest start
	for _, t := range l.terms {
		terms = append(terms, map[string]any{
			"application_name": t.Holder.ApplicationName, "started_after": t.StartedAfter,
			"end": cmp.Or(t.End, l.last).Add(afterwards - tolerated),
		})
	}
	args := pgx.NamedArgs{"terms": map[string]any{"terms": terms}, "from": l.first, "until": l.last}
	l.mu.Unlock()
	const sql = "SELECT count(*) FROM passes WHERE origin = 'leader' AND ended_at BETWEEN @from AND @until"
	if err := pool.QueryRow(ctx, sql, args).Scan(&checked); err != nil {
		return 0, nil, fmt.Errorf("work: count passes: %w", err)
	}
	found, err = workload.Findings(ctx, pool, workload.CheckLeader, args)
	return checked, found, err
}

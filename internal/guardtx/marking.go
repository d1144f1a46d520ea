package guardtx

import (
	"context"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// space matches white space and comments.
	space = `(?:\s|--[^\n]*(?:\n|$)|/\*(?:[^*]|\*+[^*/])*\*+/)*`
	// preparing matches the beginning of a statement that takes no snapshot.
	preparing = space + `(?:set|reset|show|lock|notify|listen|unlisten)\s`
)

var (
	prepares      = regexp.MustCompile(`(?i)^` + preparing)
	onlyPrepares  = regexp.MustCompile(`(?i)^(?:` + preparing + `(?:[^;']|'[^']*')*;?)+` + space + `$`)
	locks         = regexp.MustCompile(`(?i)(?:^|;)` + space + `lock\s`)
	setsIsolation = regexp.MustCompile(`(?i)\bset\s+(?:local\s+|session\s+)?transaction(?:\s|_[idr])`)
)

// marking decides when a transaction gets its mark: just before the first statement that can take a lock.
//
// But the mark is a query, and the first query fixes the snapshot. After it, SET TRANSACTION fails, and LOCK comes too
// late for a repeatable read. So the mark follows those two. If it has already preceded a LOCK when SET TRANSACTION
// comes, the transaction begins again without it.
type marking struct {
	phase    phase
	prelude  []func() // These repeat the statements of the prelude.
	isMarked bool
	identity string // The mark has answered with this.
}

// phase is how far the application has come with its statements.
type phase int

const (
	phasePrelude phase = iota // It has sent only statements that take no snapshot.
	phaseWork                 // It has sent a query.
)

// omitMark is for the term of a fake elector, which has no mark.
func (m *marking) omitMark() {
	m.phase = phaseWork
	m.isMarked = true
}

// before prepares for the statement, and returns the transaction on which to run it.
func (x *transaction) before(ctx context.Context, sql string, args []any) pgx.Tx {
	if x.phase == phaseWork || !prepares.MatchString(sql) {
		return x.work(ctx)
	}

	// One text can have several statements, so a query may follow the first.
	if !onlyPrepares.MatchString(sql) {
		x.phase = phaseWork
	}

	switch {
	case setsIsolation.MatchString(sql):
		x.unmark(ctx)
	case locks.MatchString(sql):
		if x.isReadCommitted(ctx) {
			x.mark(ctx)
		}
	case x.phase == phaseWork:
		x.mark(ctx)
	}

	x.prelude = append(x.prelude, func() { _, _ = x.Tx.Exec(x.ctx, sql, args...) })
	return x.Tx
}

// work ends the prelude, and returns the transaction with its mark.
func (x *transaction) work(ctx context.Context) pgx.Tx {
	x.phase = phaseWork
	x.mark(ctx)
	return x.Tx
}

// isReadCommitted reports whether each query gets its own snapshot, so that an early mark does no harm.
func (x *transaction) isReadCommitted(ctx context.Context) bool {
	var level string
	err := x.Tx.QueryRow(ctx, showIsolation).Scan(&level)
	return err == nil && level == string(pgx.ReadCommitted)
}

// mark lets the next leader find the transaction. It also checks the server and the database, which the last guard does
// not.
func (x *transaction) mark(ctx context.Context) {
	if x.isMarked || x.state != stateOpen || x.failure != nil {
		return
	}

	// After the end of ctx, pgx does not send the application's statement either.
	if ctx.Err() != nil {
		return
	}

	ctx, cancel := x.alsoUntil(ctx)
	defer cancel()

	x.isMarked = true
	x.identity, x.failure = check(ctx, x.term.Mark, onPgx(x.Tx, x.Rollback))
	x.line.identify(x.identity)
}

// unmark begins the transaction again without the mark. After an error here, the application's statement fails too.
func (x *transaction) unmark(ctx context.Context) {
	if !x.isMarked || x.failure != nil {
		return
	}

	x.isMarked = false
	_, _ = x.Tx.Exec(ctx, "rollback and chain")

	for _, repeat := range x.prelude {
		repeat()
	}
}

// Exec implements [pgx.Tx].
func (x *transaction) Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	tag, err := x.before(ctx, sql, args).Exec(ctx, sql, args...)

	// The mark is still missing if the statement had to come first.
	if err == nil && x.phase == phaseWork {
		x.mark(ctx)
	}
	return tag, err
}

// Query implements [pgx.Tx].
func (x *transaction) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	return x.before(ctx, sql, args).Query(ctx, sql, args...)
}

// QueryRow implements [pgx.Tx].
func (x *transaction) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	return x.before(ctx, sql, args).QueryRow(ctx, sql, args...)
}

// SendBatch implements [pgx.Tx].
func (x *transaction) SendBatch(ctx context.Context, b *pgx.Batch) pgx.BatchResults {
	return x.before(ctx, x.preludeIn(b), nil).SendBatch(ctx, b)
}

// preludeIn returns the statements of a batch as one text if the batch continues the prelude. Any other batch is work
// whatever it says, so the text is then empty.
func (x *transaction) preludeIn(b *pgx.Batch) string {
	if x.phase == phaseWork || b.Len() == 0 || !prepares.MatchString(b.QueuedQueries[0].SQL) {
		return ""
	}

	var all strings.Builder
	for _, query := range b.QueuedQueries {
		all.WriteString(query.SQL + "\n;")
	}
	return all.String()
}

// CopyFrom implements [pgx.Tx].
func (x *transaction) CopyFrom(ctx context.Context, table pgx.Identifier, columns []string, rows pgx.CopyFromSource,
) (int64, error) {
	return x.work(ctx).CopyFrom(ctx, table, columns, rows)
}

// Begin implements [pgx.Tx].
func (x *transaction) Begin(ctx context.Context) (pgx.Tx, error) { return x.work(ctx).Begin(ctx) }

// LargeObjects implements [pgx.Tx].
func (x *transaction) LargeObjects() pgx.LargeObjects { return x.work(x.ctx).LargeObjects() }

// Conn implements [pgx.Tx].
func (x *transaction) Conn() *pgx.Conn { return x.work(x.ctx).Conn() }

// Package guardtx has what a guarded transaction needs from pgx beyond its API: a statement before the application's
// first one, and a commit that is never cancelled.
package guardtx

import (
	"context"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

const (
	space     = `(?:\s|--[^\n]*(?:\n|$)|/\*(?:[^*]|\*+[^*/])*\*+/)*`
	preparing = space + `(?:set|reset|show|lock)\s` // begins a statement that takes no snapshot
)

var (
	prepares      = regexp.MustCompile(`(?i)^` + preparing)
	onlyPrepares  = regexp.MustCompile(`(?i)^(?:` + preparing + `(?:[^;']|'[^']*')*;?)+` + space + `$`)
	locks         = regexp.MustCompile(`(?i)(?:^|;)` + space + `lock\s`)
	setsIsolation = regexp.MustCompile(`(?i)\bset\s+(?:local\s+|session\s+)?transaction(?:\s|_[idr])`)
)

// Marked is a transaction that runs a query, its mark, as early as it can.
//
// The first query fixes the snapshot of a transaction. After it, SET TRANSACTION fails, and LOCK comes too late for a
// repeatable read. So the mark follows such statements if the application begins with them.
type Marked struct {
	pgx.Tx
	Send      func() // runs the mark on Tx
	isMarked  bool   // the mark was sent with BEGIN
	isWorking bool   // the mark stays
}

// BeginOn sends BEGIN and the mark in one round trip. It sets Tx, which needs a rollback after an error too.
func (m *Marked) BeginOn(ctx context.Context, conn *pgxpool.Conn, options pgx.TxOptions, mark string) error {
	var batch pgx.Batch
	batch.BeginTx(options)
	batch.Queue(mark)
	results := conn.SendBatch(ctx, &batch)
	m.Tx, m.isMarked = results.Tx(), true
	return results.Close()
}

// Mark sends the mark unless the transaction has it, and returns the transaction.
func (m *Marked) Mark() pgx.Tx {
	if !m.isWorking && !m.isMarked {
		m.Send()
	}
	m.isWorking = true
	return m.Tx
}

// before returns the transaction, with the mark unless that would change what sql or a later SET TRANSACTION does.
func (m *Marked) before(ctx context.Context, sql string) pgx.Tx {
	if m.isWorking || !prepares.MatchString(sql) || !m.mustWaitFor(ctx, sql) {
		return m.Mark()
	}
	if m.isMarked { // nothing else has happened yet
		m.isMarked = false
		_, _ = m.Tx.Exec(ctx, "rollback and chain") // after an error, sql fails too
	}
	return m.Tx
}

func (m *Marked) mustWaitFor(ctx context.Context, sql string) bool {
	switch {
	case setsIsolation.MatchString(sql):
		return true
	case locks.MatchString(sql):
		var level string
		err := m.Tx.QueryRow(ctx, "SHOW transaction_isolation").Scan(&level)
		return err != nil || level != string(pgx.ReadCommitted)
	default:
		return onlyPrepares.MatchString(sql)
	}
}

// Exec implements [pgx.Tx].
func (m *Marked) Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	tag, err := m.before(ctx, sql).Exec(ctx, sql, args...)
	if err == nil && !m.isWorking && !onlyPrepares.MatchString(sql) {
		m.Mark()
	}
	return tag, err
}

// Query implements [pgx.Tx].
func (m *Marked) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	return m.before(ctx, sql).Query(ctx, sql, args...)
}

// QueryRow implements [pgx.Tx].
func (m *Marked) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	return m.before(ctx, sql).QueryRow(ctx, sql, args...)
}

// SendBatch implements [pgx.Tx].
func (m *Marked) SendBatch(ctx context.Context, b *pgx.Batch) pgx.BatchResults {
	var all strings.Builder
	if !m.isWorking && b.Len() > 0 && prepares.MatchString(b.QueuedQueries[0].SQL) {
		for _, query := range b.QueuedQueries {
			all.WriteString(query.SQL + "\n;")
		}
	}
	return m.before(ctx, all.String()).SendBatch(ctx, b)
}

// CopyFrom implements [pgx.Tx].
func (m *Marked) CopyFrom(ctx context.Context, t pgx.Identifier, cols []string, src pgx.CopyFromSource) (int64, error) {
	return m.Mark().CopyFrom(ctx, t, cols, src)
}

// Begin implements [pgx.Tx].
func (m *Marked) Begin(ctx context.Context) (pgx.Tx, error) { return m.Mark().Begin(ctx) }

// LargeObjects implements [pgx.Tx].
func (m *Marked) LargeObjects() pgx.LargeObjects { return m.Mark().LargeObjects() }

// Conn implements [pgx.Tx].
func (m *Marked) Conn() *pgx.Conn { return m.Mark().Conn() }

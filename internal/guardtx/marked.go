// Package guardtx has what a guarded transaction needs from pgx beyond its API: a statement before the application's
// first one, and a commit that is never cancelled.
package guardtx

import (
	"context"
	"regexp"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

const space = `(?:\s|--[^\n]*(?:\n|$)|/\*(?:[^*]|\*+[^*/])*\*+/)*`

var (
	needsNoSnapshot = regexp.MustCompile(`(?i)^` + space + `(?:set|lock)\b`)
	onlySettings    = regexp.MustCompile(`(?i)^(?:` + space + `set\b[^;]*;?)+` + space + `$`)
)

// Marked is a transaction that runs a query, its mark, before it can keep a lock.
//
// The first query fixes the snapshot of a transaction. After it, SET TRANSACTION fails, and LOCK comes too late for a
// repeatable read. So the mark follows such statements if the application begins with them.
type Marked struct {
	pgx.Tx
	Statement string // the mark
	Send      func() // runs Statement on Tx
	isMarked  bool   // the mark was sent with BEGIN
	Err       error  // of a message that had the mark after statements of the application
	isWorking bool
}

// BeginOn sends BEGIN and the mark in one round trip. It sets Tx, which needs a rollback after an error too.
func (m *Marked) BeginOn(ctx context.Context, conn *pgxpool.Conn, options pgx.TxOptions) error {
	var batch pgx.Batch
	batch.BeginTx(options)
	batch.Queue(m.Statement)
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

// Exec implements [pgx.Tx].
func (m *Marked) Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	if m.isWorking || !needsNoSnapshot.MatchString(sql) {
		return m.Mark().Exec(ctx, sql, args...)
	}
	if m.isMarked { // nothing else has happened yet
		m.isMarked = false
		if tag, err := m.Tx.Exec(ctx, "rollback and chain"); err != nil {
			return tag, err
		}
	}
	switch {
	case onlySettings.MatchString(sql):
		return m.Tx.Exec(ctx, sql, args...)
	case len(args) > 0 || m.Tx.Conn() == nil:
		defer m.Mark()
		return m.Tx.Exec(ctx, sql, args...)
	}
	// One message, so that no fault leaves a lock without the mark.
	results, err := m.Tx.Conn().PgConn().Exec(ctx, sql+"\n; "+m.Statement).ReadAll()
	if err != nil {
		m.Err = err
		return pgconn.CommandTag{}, err
	}
	m.isWorking = true
	return results[max(0, len(results)-2)].CommandTag, nil
}

// Query implements [pgx.Tx].
func (m *Marked) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	return m.Mark().Query(ctx, sql, args...)
}

// QueryRow implements [pgx.Tx].
func (m *Marked) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	return m.Mark().QueryRow(ctx, sql, args...)
}

// SendBatch implements [pgx.Tx].
func (m *Marked) SendBatch(ctx context.Context, b *pgx.Batch) pgx.BatchResults {
	return m.Mark().SendBatch(ctx, b)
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

package guardtx

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// explainedTx is a transaction or a savepoint whose errors say so if its lifeline was cut. pgx alone would report a
// closed connection, which looks like a fault of the network. Conn and LargeObjects return concrete types of pgx, so
// their errors get the cause only when the application's function returns them.
type explainedTx struct {
	pgx.Tx
	line *lifeline
}

func (t explainedTx) Begin(ctx context.Context) (pgx.Tx, error) {
	savepoint, err := t.Tx.Begin(ctx)
	if err != nil {
		return nil, t.line.explain(err)
	}
	return explainedTx{savepoint, t.line}, nil
}

func (t explainedTx) Commit(ctx context.Context) error { return t.line.explain(t.Tx.Commit(ctx)) }

func (t explainedTx) Rollback(ctx context.Context) error { return t.line.explain(t.Tx.Rollback(ctx)) }

func (t explainedTx) Prepare(ctx context.Context, name, sql string) (*pgconn.StatementDescription, error) {
	description, err := t.Tx.Prepare(ctx, name, sql)
	return description, t.line.explain(err)
}

func (t explainedTx) Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	tag, err := t.Tx.Exec(ctx, sql, args...)
	return tag, t.line.explain(err)
}

func (t explainedTx) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	return t.line.explainRows(t.Tx.Query(ctx, sql, args...))
}

func (t explainedTx) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	return explainedRow{t.Tx.QueryRow(ctx, sql, args...), t.line}
}

func (t explainedTx) SendBatch(ctx context.Context, b *pgx.Batch) pgx.BatchResults {
	return explainedBatch{t.Tx.SendBatch(ctx, b), t.line}
}

func (t explainedTx) CopyFrom(ctx context.Context, table pgx.Identifier, columns []string, rows pgx.CopyFromSource,
) (int64, error) {
	count, err := t.Tx.CopyFrom(ctx, table, columns, rows)
	return count, t.line.explain(err)
}

type explainedBatch struct {
	pgx.BatchResults
	line *lifeline
}

func (b explainedBatch) Exec() (pgconn.CommandTag, error) {
	tag, err := b.BatchResults.Exec()
	return tag, b.line.explain(err)
}

func (b explainedBatch) Query() (pgx.Rows, error) { return b.line.explainRows(b.BatchResults.Query()) }

func (b explainedBatch) QueryRow() pgx.Row { return explainedRow{b.BatchResults.QueryRow(), b.line} }

func (b explainedBatch) Close() error { return b.line.explain(b.BatchResults.Close()) }

type explainedRows struct {
	pgx.Rows
	line *lifeline
}

func (l *lifeline) explainRows(rows pgx.Rows, err error) (pgx.Rows, error) {
	if rows != nil { // pgx returns rows even with an error, but a wrapper may not.
		rows = explainedRows{rows, l}
	}
	return rows, l.explain(err)
}

func (r explainedRows) Err() error { return r.line.explain(r.Rows.Err()) }

type explainedRow struct {
	pgx.Row
	line *lifeline
}

func (r explainedRow) Scan(into ...any) error { return r.line.explain(r.Row.Scan(into...)) }

package jobtable

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/plexsphere/leader-exporter/internal/safesql"
	"github.com/plexsphere/leader-exporter/internal/sqlblock"
)

// The owner of a table decides what it contains, so these limits say how much of it is read.
const (
	maxRows  = 10_000
	maxBytes = 16 << 20
	maxText  = 1024
)

// copySQL reads a table. A SELECT would run code of the table's owner with the reader's rights: that of a view, of a
// policy, or of an index on an expression, which the planner evaluates. COPY of a table plans no query, and refuses a
// view.
const copySQL sqlblock.Block = `
	SET LOCAL search_path = pg_catalog, pg_temp;
	SET LOCAL row_security = off;
	SET LOCAL lock_timeout = 100;
	SET LOCAL DateStyle = ISO;
	SET LOCAL TimeZone = UTC;
	SET TRANSACTION READ ONLY;
	COPY $table ($columns) TO STDOUT`

// record is a row as COPY has written it, with NULL as an empty text.
type record struct {
	columns []string
	values  []string
}

// copyOut returns some columns of all rows of a table.
func copyOut(ctx context.Context, conn *pgconn.PgConn, table string, columns []string) ([]record, error) {
	socket := conn.Conn()
	stop := context.AfterFunc(ctx, func() { safesql.Abort(socket) })
	defer stop()

	var out limited
	sql := sqlblock.Render(copySQL, sqlblock.Values{"table": table, "columns": strings.Join(columns, ", ")})
	if _, err := conn.CopyTo(ctx, &out, sql); err != nil {
		return nil, fmt.Errorf("read %s: %w", table, err)
	}

	records, err := parseRecords(out.content, columns)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", table, err)
	}
	return records, nil
}

// parseRecords reads the text format of COPY.
func parseRecords(content []byte, columns []string) ([]record, error) {
	unescape := strings.NewReplacer(`\\`, `\`, `\N`, "", `\b`, "\b", `\f`, "\f", `\n`, "\n", `\r`, "\r", `\t`, "\t",
		`\v`, "\v")

	var records []record
	for line := range bytes.Lines(content) {
		values := strings.Split(strings.TrimSuffix(string(line), "\n"), "\t")
		if len(values) != len(columns) {
			return nil, fmt.Errorf("a row has %d columns", len(values))
		}

		// Without the clone, a short value would keep its whole line in memory.
		for i, value := range values {
			values[i] = strings.Clone(Shorten(unescape.Replace(value)))
		}
		records = append(records, record{columns: columns, values: values})
	}
	return records, nil
}

// text returns the value of a column. It is empty if that column was not read.
func (r record) text(column string) string {
	i := slices.Index(r.columns, column)
	if i < 0 {
		return ""
	}
	return r.values[i]
}

func (r record) number(column string) int64 {
	return parseInt(r.text(column))
}

// time returns zero for NULL. A time that Go cannot write, such as infinity, becomes the end of the year 9999, or zero
// if it is in the past.
func (r record) time(column string) time.Time {
	text := r.text(column)
	at, err := time.Parse("2006-01-02 15:04:05.999999+00", text)

	switch {
	case err == nil:
		return at
	case text == "" || text[0] == '-' || strings.HasSuffix(text, "BC"):
		return time.Time{}
	default:
		return time.Date(9999, time.December, 31, 0, 0, 0, 0, time.UTC)
	}
}

func parseInt(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}

// Shorten returns the start of the text as valid UTF-8 of at most 1 KiB, which PostgreSQL can store.
func Shorten(text string) string {
	text = strings.ReplaceAll(strings.ToValidUTF8(text, "\uFFFD"), "\x00", "\uFFFD")
	return strings.ToValidUTF8(text[:min(len(text), maxText)], "")
}

// limited collects the output of COPY, which comes one row at a time.
type limited struct {
	content []byte
	rows    int
}

func (l *limited) Write(row []byte) (int, error) {
	l.rows++
	if l.rows > maxRows || len(l.content)+len(row) > maxBytes {
		return 0, fmt.Errorf("it has more than %d rows or %d MiB", maxRows, maxBytes>>20)
	}

	l.content = append(l.content, row...)
	return len(row), nil
}

package console

import (
	"bufio"
	"io"
	"strings"
	"unicode/utf8"
)

// longTable aligns columns as the other tables do. With 100,000 rows, a tabwriter would need several times the memory
// of the text, and a system call for each cell.
type longTable struct {
	rows   []string
	widths []int // of all columns but the last
}

// add adds a line whose cells are separated by tabs. It escapes the arguments as [Printf] does.
func (t *longTable) add(format string, args ...any) {
	var row strings.Builder
	Printf(&row, format, args...)
	t.rows = append(t.rows, row.String())

	cells := strings.Split(row.String(), "\t")
	for i, cell := range cells[:len(cells)-1] {
		if i == len(t.widths) {
			t.widths = append(t.widths, 0)
		}
		t.widths[i] = max(t.widths[i], utf8.RuneCountInString(cell))
	}
}

// print writes all rows, with at least two spaces between columns.
func (t *longTable) print(w io.Writer) error {
	out := bufio.NewWriter(w) // Flush returns any error
	for _, row := range t.rows {
		for _, width := range t.widths {
			var cell string
			cell, row, _ = strings.Cut(row, "\t")
			_, _ = out.WriteString(cell)
			_, _ = out.WriteString(strings.Repeat(" ", width+2-utf8.RuneCountInString(cell)))
		}
		_, _ = out.WriteString(row)
	}

	return out.Flush()
}

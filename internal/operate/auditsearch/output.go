package auditsearch

import (
	"bufio"
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/base/page"
)

const (
	// pageRows is how many rows a table collects to choose the widths of its columns.
	pageRows = 500
	// maxWidth keeps one long value from widening a column for all rows.
	maxWidth = 40
)

// row ends with the path, so that a client cannot make its text look like another column.
type row [8]string

var header = row{"TIME", "NODE", "CLIENT", "PERSON", "LOGIN", "OPERATION", "RESULT", "PATH"}

// Table writes requests as they come. Its columns can only grow.
type Table struct {
	Out    *bufio.Writer
	rows   []row
	size   int
	widths [len(header)]int
	Rows   int // that were added
}

// Add adds a row.
func (t *Table) Add(r Request) error {
	if t.Rows == 0 {
		t.hold(header)
	}
	t.Rows++
	t.hold(row{
		r.Time.UTC().Format(time.RFC3339), r.Node, word(r.Client), word(r.Person), word(r.Login), word(r.Operation),
		string(r.Result), cmp.Or(page.Printable(r.Path), "-"),
	})
	if len(t.rows) < pageRows && t.size < blockSize {
		return nil
	}
	return t.Flush()
}

// word returns a value as one printable word.
func word(value string) string {
	if strings.ContainsAny(value, ` "`) {
		return strconv.Quote(value)
	}
	return cmp.Or(page.Printable(value), "-")
}

func (t *Table) hold(r row) {
	t.rows = append(t.rows, r)
	for i, cell := range r {
		t.size += len(cell)
		t.widths[i] = max(t.widths[i], min(utf8.RuneCountInString(cell), maxWidth))
	}
}

// Flush writes the rows that were added.
func (t *Table) Flush() error {
	const last = len(header) - 1
	for _, r := range t.rows {
		for i, cell := range r[:last] {
			t.Out.WriteString(cell)
			t.Out.WriteString(strings.Repeat(" ", 2+max(0, t.widths[i]-utf8.RuneCountInString(cell))))
		}
		t.Out.WriteString(r[last])
		t.Out.WriteByte('\n')
	}
	clear(t.rows)
	t.rows = t.rows[:0]
	t.size = 0
	return t.Out.Flush() // It returns the first error of the writes.
}

// WriteLine writes an entry as it is.
func WriteLine(out *bufio.Writer, line []byte) error {
	out.Write(line)
	return out.WriteByte('\n') // It returns the first error of the writes.
}

// WritePrintableLine writes an entry for a terminal. It escapes what is not printable, which leaves the JSON's meaning as it is.
func WritePrintableLine(out *bufio.Writer, line []byte) error {
	for len(line) > 0 {
		r, size := utf8.DecodeRune(line)
		line = line[size:]
		switch {
		case strconv.IsPrint(r):
			out.WriteRune(r)
		case r < ' ': // In valid JSON, this is white space between tokens.
			out.WriteByte(' ')
		default:
			for _, unit := range utf16.AppendRune(nil, r) {
				fmt.Fprintf(out, `\u%04x`, unit)
			}
		}
	}
	return out.WriteByte('\n')
}

package answerfile

import (
	"fmt"
	"sort"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// preseedLine is a line of a preseed after its continuation lines are joined: a debconf question and its value.
type preseedLine struct {
	line              int // the first one in the file
	owner, name, kind string
	value             string
	parts             []part
}

// part says which line of the file the value continues with, from an offset.
type part struct{ offset, line int }

// lineAt returns the line of the file for an offset in the value.
func (l *preseedLine) lineAt(offset uint) int {
	after := sort.Search(len(l.parts), func(i int) bool { return l.parts[i].offset > int(offset) })
	return l.parts[max(after-1, 0)].line
}

// blanks separate the fields of a preseed.
const blanks = " \t\v\f\r"

// preseedLines reads the format as Debian's installer does, whose reader differs from that of debconf-set-selections on an installed system: blank lines
// and those that begin with # are left out first, also between continuation lines. A backslash at the end of a line continues it, with one blank in
// place of the blanks around.
func preseedLines(text string) ([]preseedLine, []error) {
	var out []preseedLine
	var wrong []error
	var joined strings.Builder
	var parts []part
	number := 0
	for raw := range strings.Lines(text) {
		number++
		if strings.HasPrefix(raw, "#") || strings.Trim(raw, blanks+"\n") == "" {
			continue
		}
		line := strings.TrimLeft(strings.ReplaceAll(strings.TrimSuffix(raw, "\n"), "\r", ""), blanks)
		if joined.Len() > 0 {
			joined.WriteByte(' ')
		}
		parts = append(parts, part{joined.Len(), number})
		if before, more := strings.CutSuffix(line, `\`); more {
			joined.WriteString(strings.TrimRight(before, blanks))
			continue
		}
		joined.WriteString(line)
		l, err := preseedFields(joined.String(), parts)
		if err != nil {
			wrong = append(wrong, err)
		} else {
			out = append(out, l)
		}
		joined.Reset()
		parts = nil
	}
	if parts != nil {
		wrong = append(wrong, fmt.Errorf("line %d: nothing after the backslash at the end of the line", parts[len(parts)-1].line))
	}
	return out, wrong
}

// preseedFields splits a line into owner, question, type and value.
func preseedFields(joined string, parts []part) (preseedLine, error) {
	l := preseedLine{line: parts[0].line}
	rest := joined
	for _, field := range []*string{&l.owner, &l.name, &l.kind} {
		end := strings.IndexAny(rest, blanks)
		if end < 0 {
			end = len(rest)
		}
		*field, rest = rest[:end], strings.TrimLeft(rest[end:], blanks)
	}
	switch {
	case strings.HasPrefix(l.owner, "#"):
		return l, hints.With(fmt.Errorf("line %d: the installer takes a comment only without blanks before the #", l.line), "remove the blanks")
	case l.kind == "":
		return l, fmt.Errorf("line %d: %q: want an owner, a question, a type and a value", l.line, joined)
	}
	start := len(joined) - len(rest)
	for _, p := range parts {
		l.parts = append(l.parts, part{p.offset - start, p.line})
	}
	l.value = strings.TrimRight(rest, blanks)
	return l, nil
}

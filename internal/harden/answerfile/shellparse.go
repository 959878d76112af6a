package answerfile

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"sort"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// errNesting is what parseShell reports for a script that would overflow the stack of the parser, which cannot be recovered from.
var errNesting = errors.New("the commands are nested too deeply")

// maxFrames is the deepest stack of the parser, several hundred levels of $( or if. It checks itself once for each KiB that it reads.
const maxFrames = 4000

// parseShell parses a script.
func parseShell(text string, lang syntax.LangVariant) (*syntax.File, error) {
	return syntax.NewParser(syntax.Variant(lang)).Parse(stackGuard{strings.NewReader(text)}, "")
}

type stackGuard struct{ io.Reader }

func (g stackGuard) Read(p []byte) (int, error) {
	if runtime.Callers(maxFrames, make([]uintptr, 1)) > 0 {
		return 0, errNesting
	}
	return g.Reader.Read(p)
}

// expansion stands in a word for what only the shell knows: a variable, the output of a command, an arithmetic result. It is a private character, since the
// text of a here-document is parsed again.
const expansion = "\ue000"

// literal returns a word as the shell passes it to a command, with [expansion] for each expansion.
func literal(w *syntax.Word) string {
	var out strings.Builder
	for _, part := range w.Parts {
		switch part := part.(type) {
		case *syntax.Lit:
			unescape(&out, part.Value, "")
		case *syntax.SglQuoted:
			if part.Dollar && strings.Contains(part.Value, `\`) {
				out.WriteString(expansion) // $'\x63url'
			} else {
				out.WriteString(part.Value)
			}
		case *syntax.DblQuoted:
			for _, inner := range part.Parts {
				if lit, ok := inner.(*syntax.Lit); ok {
					unescape(&out, lit.Value, "$`\"\\")
				} else {
					out.WriteString(expansion)
				}
			}
		default:
			out.WriteString(expansion)
		}
	}
	return out.String()
}

// unescape removes backslashes before all characters, or only before some: inside double quotes others stay.
func unescape(out *strings.Builder, text, only string) {
	for i := 0; i < len(text); i++ {
		if text[i] == '\\' && i+1 < len(text) && (only == "" || strings.IndexByte(only, text[i+1]) >= 0) {
			i++
		}
		out.WriteByte(text[i])
	}
}

// place says where a script stands in the user's file.
type place struct {
	name string                // such as %post
	line func(offset uint) int // the line of the file for an offset in the script
}

func (p place) errorf(pos syntax.Pos, format string, args ...any) error {
	return fmt.Errorf("line %d: %s: "+format, append([]any{p.line(pos.Offset()), p.name}, args...)...)
}

// linesFrom returns the lines of a script that stands in the file as it is, beginning at a line.
func linesFrom(first int, text string) func(uint) int {
	var ends []int // of lines
	for i := range len(text) {
		if text[i] == '\n' {
			ends = append(ends, i)
		}
	}
	return func(offset uint) int { return first + sort.SearchInts(ends, int(offset)) }
}

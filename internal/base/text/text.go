// Package text reads the text files and secrets that users write, as their editors and shells save them.
package text

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	encodings "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/strongroom/strongroom/internal/base/hints"
)

const saveAsUTF8 = "save the file as UTF-8"

// LineError is an error at a line of a text.
type LineError struct {
	Line    int
	Problem string
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Problem) }

// UTF8 returns a text file as UTF-8 without a byte-order mark and with \n as line break. It reads UTF-8, and UTF-16 with a
// byte-order mark, which Windows saves. A legacy code page is a [LineError], because the file does not name it.
func UTF8(b []byte) ([]byte, error) {
	b, err := decode(b)
	if err != nil {
		return nil, err
	}
	if at := invalid(b); at >= 0 {
		return nil, hints.With(&LineError{line(b, at), "the text is not UTF-8"}, saveAsUTF8)
	}
	switch {
	case bytes.Contains(b, []byte("\r\n")):
		return bytes.ReplaceAll(b, []byte("\r\n"), []byte("\n")), nil
	case bytes.IndexByte(b, '\r') >= 0 && bytes.IndexByte(b, '\n') < 0: // Excel on macOS
		return bytes.ReplaceAll(b, []byte("\r"), []byte("\n")), nil
	}
	return b, nil
}

// Line returns a secret or another value that is the only line of a file, without the line break and blank lines around it. Blanks in the line are
// part of the value, and so is every byte of it: a password may be in any encoding.
func Line(b []byte) ([]byte, error) {
	b, err := decode(b)
	if err != nil {
		return nil, err
	}
	var value []byte
	for line := range bytes.Lines(b) {
		line = bytes.Trim(line, "\r\n")
		switch {
		case len(bytes.TrimSpace(line)) == 0:
		case value != nil, bytes.IndexByte(line, '\r') >= 0:
			return nil, hints.With(errors.New("more than one line"), "write only the value into the file")
		default:
			value = line
		}
	}
	return value, nil
}

// decode removes a byte-order mark, and converts the UTF-16 that it announces to UTF-8.
func decode(b []byte) ([]byte, error) {
	decoded, _, err := transform.Bytes(encodings.BOMOverride(transform.Nop), b)
	replacement := []byte(string(utf8.RuneError))
	hasLostCharacters := bytes.Contains(decoded, replacement) && !bytes.Contains(b, replacement)
	if err != nil || hasLostCharacters {
		return nil, hints.With(errors.New("the text is UTF-16 and damaged"), saveAsUTF8)
	}
	if at := bytes.IndexByte(decoded, 0); at >= 0 {
		return nil, hints.With(&LineError{line(decoded, at), "NUL byte: this is not a text file"}, saveAsUTF8)
	}
	return decoded, nil
}

// invalid returns the position of the first byte that is not UTF-8, or -1.
func invalid(b []byte) int {
	if utf8.Valid(b) {
		return -1
	}
	for i := 0; ; {
		r, size := utf8.DecodeRune(b[i:])
		if r == utf8.RuneError && size == 1 {
			return i
		}
		i += size
	}
}

func line(b []byte, at int) int { return bytes.Count(b[:at], []byte("\n")) + 1 }

// Trim removes white space, and the invisible characters that surround text from a web page or a spreadsheet.
func Trim(value string) string {
	return strings.TrimFunc(value, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })
}

// Package text reads the text files and secrets that users write, as their editors and shells save them.
package text

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// LineError is an error at a line of a text.
type LineError struct {
	Line    int
	Problem string
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Problem) }

// UTF8 returns a text file as UTF-8 without a byte-order mark and with \n as line break. It reads UTF-8 and UTF-16, which Windows saves; a
// legacy code page is a [LineError], because the file does not say which one it is.
func UTF8(b []byte) ([]byte, error) {
	b, err := decode(b)
	if err != nil {
		return nil, err
	}
	if at := bytes.IndexByte(b, 0); at >= 0 {
		return nil, &LineError{line(b, at), "NUL byte: this is not a text file"}
	}
	if at := invalid(b); at >= 0 {
		return nil, hints.With(&LineError{line(b, at), "the text is not UTF-8"}, "save the file as UTF-8")
	}
	switch {
	case bytes.Contains(b, []byte("\r\n")):
		return bytes.ReplaceAll(b, []byte("\r\n"), []byte("\n")), nil
	case bytes.IndexByte(b, '\r') >= 0 && bytes.IndexByte(b, '\n') < 0: // Excel on macOS
		return bytes.ReplaceAll(b, []byte("\r"), []byte("\n")), nil
	}
	return b, nil // without a copy: baselines and reports are large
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

// decode removes a byte-order mark and converts UTF-16 to UTF-8.
func decode(b []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(b, []byte("\xef\xbb\xbf")):
		return b[3:], nil
	case bytes.HasPrefix(b, []byte("\xff\xfe\x00\x00")), bytes.HasPrefix(b, []byte("\x00\x00\xfe\xff")):
		return nil, hints.With(errors.New("the text is UTF-32"), "save the file as UTF-8")
	case bytes.HasPrefix(b, []byte("\xff\xfe")):
		return fromUTF16(b[2:], binary.LittleEndian)
	case bytes.HasPrefix(b, []byte("\xfe\xff")):
		return fromUTF16(b[2:], binary.BigEndian)
	// Without a byte-order mark: text begins with a character of ASCII, whose other byte is 0.
	case len(b) > 1 && b[0] != 0 && b[1] == 0:
		return fromUTF16(b, binary.LittleEndian)
	case len(b) > 1 && b[0] == 0 && b[1] != 0:
		return fromUTF16(b, binary.BigEndian)
	}
	return b, nil
}

func fromUTF16(b []byte, order binary.ByteOrder) ([]byte, error) {
	damaged := hints.With(errors.New("the text is UTF-16 and damaged"), "save the file as UTF-8")
	if len(b)%2 != 0 {
		return nil, damaged
	}
	out := make([]byte, 0, len(b)/2)
	for i := 0; i < len(b); i += 2 {
		r := rune(order.Uint16(b[i:]))
		if utf16.IsSurrogate(r) {
			if i += 2; i == len(b) {
				return nil, damaged
			}
			if r = utf16.DecodeRune(r, rune(order.Uint16(b[i:]))); r == utf8.RuneError {
				return nil, damaged
			}
		}
		out = utf8.AppendRune(out, r)
	}
	return out, nil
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

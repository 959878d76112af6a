package outbox

import (
	"bufio"
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"io"

	"github.com/strongroom/strongroom/internal/cluster/audittrail"
)

// A power cut or a full partition can leave half an entry, or NUL bytes in place of entries. The server appends its next
// entry directly to that, where no reader would find it, and jq would stop.

// scan returns the size of the intact lines at the beginning of a log, as far as one piece needs them. If the first line
// is damaged, it returns the size of that line as damaged. An incomplete last line counts as neither.
func scan(log *io.SectionReader) (intact, damaged int64, err error) {
	lines := bufio.NewReaderSize(io.NewSectionReader(log, 0, log.Size()), 64<<10)
	for intact < audittrail.FullSize {
		line, err := readShape(lines)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return 0, 0, err
		}
		// Counting braces saves the parsing of nearly all lines.
		isTorn := line.isObject && line.openBraces != 0 && !isJSON(io.NewSectionReader(log, intact, line.size))
		if !isTorn && !line.hasNUL {
			intact += line.size
			continue
		}
		if intact == 0 {
			return 0, line.size, nil
		}
		break
	}
	return intact, 0, nil
}

// leadingXML returns the beginning of a log of the format jsonx, up to the end of a tag. Vault writes that format
// without any newline.
func leadingXML(log *io.SectionReader) ([]byte, error) {
	first := make([]byte, 1)
	if _, err := log.ReadAt(first, 0); err != nil || first[0] == '{' {
		return nil, err
	}
	text := make([]byte, min(log.Size(), audittrail.FullSize))
	if _, err := log.ReadAt(text, 0); err != nil {
		return nil, err
	}
	return text[:bytes.LastIndexByte(text, '>')+1], nil
}

// shape is what can be seen of a line without parsing it.
type shape struct {
	size       int64
	isObject   bool
	hasNUL     bool
	openBraces int
}

func readShape(lines *bufio.Reader) (shape, error) {
	var s shape
	for {
		part, err := lines.ReadSlice('\n')
		if s.size == 0 {
			s.isObject = bytes.HasPrefix(part, []byte("{"))
		}
		s.size += int64(len(part))
		s.hasNUL = s.hasNUL || bytes.IndexByte(part, 0) >= 0
		s.openBraces += bytes.Count(part, []byte("{")) - bytes.Count(part, []byte("}"))
		if !errors.Is(err, bufio.ErrBufferFull) {
			return s, err
		}
	}
}

// isJSON does not keep the line in memory.
func isJSON(line io.Reader) bool {
	decoder := jsontext.NewDecoder(line, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	if decoder.SkipValue() != nil {
		return false
	}
	_, err := decoder.ReadToken()
	return errors.Is(err, io.EOF)
}

// repair returns the whole entries in a damaged line, each on a line of its own, and the rest as entries of the type "torn".
func repair(line []byte) []byte {
	var repaired []byte
	isSeparator := func(r rune) bool { return r == 0 || r == '\n' }
	for part := range bytes.FieldsFuncSeq(line, isSeparator) {
		start := lastEntry(part)
		repaired = appendLine(repaired, part[:start])
		repaired = appendLine(repaired, part[start:])
	}
	if len(repaired) == 0 {
		return tornEntry(nil)
	}
	return repaired
}

// lastEntry returns where the entry begins with which a text ends, or else 0.
func lastEntry(text []byte) int {
	for i, b := range text {
		if b == '{' && isEntry(text[i:]) {
			return i
		}
	}
	return 0
}

func isEntry(text []byte) bool {
	var entry struct{ Time, Type string }
	return json.Unmarshal(text, &entry) == nil && entry.Time != "" && entry.Type != ""
}

func appendLine(lines, text []byte) []byte {
	switch {
	case len(text) == 0:
		return lines
	case isEntry(text):
		return append(append(lines, text...), '\n')
	}
	return append(lines, tornEntry(text)...)
}

func tornEntry(fragment []byte) []byte {
	line, _ := json.Marshal(map[string]string{"type": "torn", "text": string(fragment)}) // Strings cannot fail.
	return append(line, '\n')
}

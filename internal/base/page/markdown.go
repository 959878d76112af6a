package page

import (
	"regexp"
	"strings"
)

// blockMarker matches a line that begins a list, heading, quotation, rule or link definition. Its group is what precedes the character that does so.
var blockMarker = regexp.MustCompile(`^(?:([0-9]{1,9})[.)](?: |$)|[-+](?:[- ]|$)|[#>=\[])`)

// Paragraph makes a line of Markdown a paragraph, whatever it begins with. The caller escapes the markup within the line.
func Paragraph(line string) string {
	line = strings.TrimLeft(line, " ") // four would begin a block of code
	m := blockMarker.FindStringSubmatch(line)
	if m == nil {
		return line
	}
	return m[1] + `\` + line[len(m[1]):]
}

package progress

import (
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

const (
	eraseLine = "\r\x1b[K"
	ellipsis  = "..."
	// margin leaves room for the cursor and the echo of Ctrl-C, because a line that has wrapped cannot be erased.
	margin = 3
	// fewestColumns shows the step, the time and a few words.
	fewestColumns = 30
	// firstWide is the first character that takes two columns. Counting all later ones so only shortens the line.
	firstWide = '\u1100'
)

// columns returns the present width of a terminal on which this process can update a line, and otherwise 0.
func columns(out io.Writer) int {
	if kind := os.Getenv("TERM"); kind == "" || kind == "dumb" {
		return 0
	}
	file, ok := out.(*os.File)
	if !ok {
		return 0
	}
	width, _, err := term.GetSize(int(file.Fd()))
	if err != nil || width < fewestColumns || inBackground(file) {
		return 0
	}
	return width
}

// fit cuts printable text to one row.
func fit(text string, columns int) string {
	line, _, _ := strings.Cut(text, "\n")
	room := columns - margin - len(ellipsis)
	for i, r := range line {
		room--
		if r >= firstWide {
			room--
		}
		if room < 0 {
			return line[:i] + ellipsis
		}
	}
	return line
}

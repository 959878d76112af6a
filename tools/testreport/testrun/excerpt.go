package testrun

import (
	"fmt"
	"slices"
	"strings"
)

const (
	lastMessages    = 2
	linesPerMessage = 6
	lineWidth       = 300
)

// excerpt returns the beginnings of a test's first and last messages, because go test does not say which of them is the
// failure. The summary repeats them for a CI that keeps only the end of a log.
func (r *result) excerpt() string {
	messages := r.messages()
	if len(messages) > 1+lastMessages {
		messages = slices.Delete(messages, 1, len(messages)-lastMessages)
	}
	var text strings.Builder
	for _, message := range messages {
		for _, line := range message[:min(len(message), linesPerMessage)] {
			fmt.Fprintf(&text, "%.*s\n", lineWidth, line)
		}
	}
	return text.String()
}

// messages returns the lines of each message of testing.T, and the first line of a panic.
func (r *result) messages() [][]string {
	var messages [][]string
	for line := range strings.SplitSeq(strings.Join(r.output, ""), "\n") {
		switch last := len(messages) - 1; {
		case logged.MatchString(line), strings.HasPrefix(line, "panic: "):
			messages = append(messages, []string{line})
		case last >= 0 && strings.HasPrefix(line, "        "):
			messages[last] = append(messages[last], line)
		}
	}
	return messages
}

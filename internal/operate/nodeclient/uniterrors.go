package nodeclient

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/diagnose"
	"github.com/strongroom/strongroom/internal/base/page"
)

const (
	journalTimeout = 10 * time.Second // for all units of a node
	journalLines   = 200
	maxErrorLines  = 10
)

// readUnitErrors completes the units that fail. A healthy node gets no request.
func (n *Node) readUnitErrors(ctx context.Context, units []operator.UnitStatus) {
	ctx, cancel := context.WithTimeout(ctx, journalTimeout)
	defer cancel()
	for i, u := range units {
		if u.Finding() == "" || u.ReportsItself() || u.Error != "" {
			continue
		}
		var last lastError
		read := func(item json.RawMessage) error {
			var entry diagnose.Entry
			if err := json.Unmarshal(item, &entry); err != nil {
				return err
			}
			if entry.Identifier != "systemd" {
				last.add(entry)
			}
			return nil
		}
		query := diagnose.Query{Units: []string{u.Name}, Lines: journalLines}
		_, _ = Call[diagnose.LogsResult](ctx, n, operator.Logs, query, Options{Item: read}) // The unit is reported in any case.
		units[i].Error = last.String()
	}
}

var (
	// fatalLine begins the message with which hostcheck, the server or Go's runtime exits.
	fatalLine = regexp.MustCompile(`^(hostcheck: |(?i:error|failed)\b|panic: |fatal error: )`)
	// logLine begins a record of a log, or a stack trace.
	logLine = regexp.MustCompile(`^(\d{4}-\d\d-\d\dT|time=|\{|goroutine )`)
	// routineLine is a record of the server that is no error. The server writes those of its start after its fatal error.
	routineLine = regexp.MustCompile(`^\S+ \[(TRACE|DEBUG|INFO|WARN)\]|^\{"@level":"(trace|debug|info|warn)"`)
	// startedLine shows that the server has overcome all earlier errors.
	startedLine = regexp.MustCompile(`^==> \w+ server started`)
	// timestamp would make the same error a new one on each node and at each attempt.
	timestamp = regexp.MustCompile(`^(time=)?\d{4}-\d\d-\d\dT\S+ +|,"@timestamp":"[^"]*"`)
)

// lastError finds the message with which a unit has last exited, or else its last line that is not routine.
type lastError struct {
	lines   []string
	isFatal bool
	writer  int // the process that may continue the message, or 0
}

func (l *lastError) add(e diagnose.Entry) {
	line := strings.TrimSpace(e.Message)
	isSameWriter := e.PID == l.writer
	switch {
	case line == "":
	case startedLine.MatchString(line):
		*l = lastError{}
	case routineLine.MatchString(line):
		l.writer = 0
	case fatalLine.MatchString(line):
		*l = lastError{lines: []string{line}, isFatal: true, writer: e.PID}
	case !l.isFatal:
		l.lines = []string{timestamp.ReplaceAllString(line, "")}
	case isSameWriter && !logLine.MatchString(line) && len(l.lines) < maxErrorLines:
		l.lines = append(l.lines, line)
	default:
		l.writer = 0
	}
}

// String joins the lines of a paragraph that the server has wrapped, and separates all others.
func (l *lastError) String() string {
	var b strings.Builder
	for i, line := range l.lines {
		switch {
		case i == 0:
		case isWrapped(l.lines[i-1], line):
			b.WriteString(" ")
		default:
			b.WriteString("; ")
		}
		b.WriteString(line)
	}
	return page.Printable(fmt.Sprintf("%.2000s", b.String()))
}

// The server wraps its messages at wrapColumn, and so up to a long word before it.
const (
	wrapColumn = 78
	longWord   = 16
)

func isWrapped(line, next string) bool {
	isFull := len(line) <= wrapColumn && len(line) > wrapColumn-longWord
	return isFull && !strings.HasPrefix(next, "hint:")
}

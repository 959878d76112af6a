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
	maxErrorLines  = 6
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
	fatalLine = regexp.MustCompile(`^(hostcheck: |[Ee]rror\b|panic: |fatal error: )`)
	// logLine begins a record of a log, or a stack trace.
	logLine = regexp.MustCompile(`^(\d{4}-\d\d-\d\dT|time=|\{|goroutine )`)
)

// lastError finds the message with which a unit has last exited, or else its last line.
type lastError struct {
	lines   []string
	isFatal bool
	writer  int // the process that may continue the message, or 0
}

func (l *lastError) add(e diagnose.Entry) {
	line := strings.TrimSpace(e.Message)
	switch {
	case line == "":
	case fatalLine.MatchString(line):
		*l = lastError{lines: []string{line}, isFatal: true, writer: e.PID}
	case !l.isFatal:
		l.lines = []string{line}
	case e.PID == l.writer && !logLine.MatchString(line) && len(l.lines) < maxErrorLines:
		l.lines = append(l.lines, line)
	default:
		l.writer = 0
	}
}

func (l *lastError) String() string {
	return page.Printable(fmt.Sprintf("%.2000s", strings.Join(l.lines, "; ")))
}

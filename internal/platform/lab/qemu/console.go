package qemu

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// console writes the guest's serial port to a log file, and to a live writer if there is one. It keeps the last lines for progress and
// error messages, and the first ones that report a failure: its cause has long left the last lines when everything that depends on it has failed too.
type console struct {
	mu       sync.Mutex
	log      *os.File
	live     io.Writer
	line     []byte   // the line being written
	tail     []string // the last lines that are not blank
	failures []string // the first lines that report a failure
	lost     string   // the line after which the boot cannot complete
}

const (
	tailLines     = 15
	failureLines  = 5
	maxLineLength = 4096 // bounds memory when the guest writes no line break
)

var (
	// systemd's status of a unit that failed or timed out. The many units that depend on it would hide the next cause.
	failureLine = regexp.MustCompile(`^\[(FAILED| TIME )\] `)
	// systemd does not start these targets again by itself.
	lostLine = regexp.MustCompile(`^\[DEPEND\] Dependency failed for (initrd-root-fs|local-fs|sysinit|basic|multi-user)\.target\b`)
)

// Firmware draws with terminal escapes, systemd colours its status.
var terminalEscape = regexp.MustCompile(`\x1b(\[[0-?]*[ -/]*[@-~]|\][^\a\x1b]*(\a|\x1b\\)|[()][A-Z0-9]|[=>78cM])|[\x00-\x08\x0b-\x1f\x7f]`)

func newConsole(path string, live io.Writer) (*console, error) {
	log, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, fmt.Errorf("create the console log: %w", err)
	}
	return &console{log: log, live: live}, nil
}

// Write never fails: a full disk or a closed terminal must not stop the machine.
func (c *console) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.log.Write(p)
	if c.live != nil {
		c.live.Write(p)
	}
	for rest := p; len(rest) > 0; {
		part, after, ended := bytes.Cut(rest, []byte("\n"))
		rest = after
		if c.line = append(c.line, part...); ended || len(c.line) > maxLineLength {
			if text := PlainText(c.line); text != "" {
				c.keep(text)
			}
			c.line = c.line[:0]
		}
	}
	return len(p), nil
}

func (c *console) keep(line string) {
	c.tail = append(c.tail, line)
	c.tail = c.tail[max(0, len(c.tail)-tailLines):]
	if len(c.failures) < failureLines && failureLine.MatchString(line) {
		c.failures = append(c.failures, line)
	}
	if c.lost == "" && lostLine.MatchString(line) {
		c.lost = line
	}
}

// Failures are the first lines by which systemd reported a failure.
func (c *console) Failures() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.failures)
}

// Lost is the line after which the boot cannot complete, or empty.
func (c *console) Lost() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lost
}

// Tail is the last lines that are not blank, without terminal escapes.
func (c *console) Tail() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	tail := slices.Clone(c.tail)
	if text := PlainText(c.line); text != "" {
		tail = append(tail, text)
	}
	return tail
}

func (c *console) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.log.Close()
}

// PlainText returns the output of a console without its terminal escapes.
func PlainText(output []byte) string {
	return strings.TrimSpace(terminalEscape.ReplaceAllString(strings.ToValidUTF8(string(output), ""), ""))
}

// Package hints gives an error the fix that a person can apply.
package hints

import (
	"fmt"
	"runtime"
	"strings"

	"al.essio.dev/pkg/shellescape"
)

// mark stands before each hint. The hint is part of the error's text and not a method, because errors are wrapped and
// joined, and each keeps its own fix that way.
const mark = "\n  hint: "

type hinted struct {
	error
	hint string
}

func (h *hinted) Error() string { return Text(h.error.Error(), h.hint) }
func (h *hinted) Unwrap() error { return h.error }

// With returns err with a hint on a line of its own: a command, or a sentence that says what to do.
func With(err error, hint string) error {
	if hint == "" {
		return err
	}
	return &hinted{err, hint}
}

// Text is a message with its hint, as [With] prints it.
func Text(message, hint string) string {
	if hint == "" {
		return message
	}
	return message + mark + hint
}

// Split takes the hints out of an error's text, for a place that shows both apart: a status, a log record.
func Split(text string) (message, hint string) {
	var messages, all []string
	for line := range strings.SplitSeq(text, "\n") {
		if h, ok := strings.CutPrefix(line, mark[1:]); ok {
			all = append(all, h)
		} else {
			messages = append(messages, line)
		}
	}
	return strings.Join(messages, "; "), strings.Join(all, "; ")
}

// Install is the hint for a program or file that is missing on this machine, with the name of its package in Debian and Ubuntu.
func Install(what, pkg string) string {
	return "install " + what + "; on Debian and Ubuntu: sudo apt-get install --yes " + pkg
}

// NeedsLinux is the error of what this program does on Linux alone.
func NeedsLinux(what string) error {
	return With(fmt.Errorf("%s needs Linux, and this is %s", what, runtime.GOOS),
		"run it in a Linux container or a CI job: see imagebuild help ci")
}

// Quote returns words as a command line of a POSIX shell.
func Quote(words ...string) string { return shellescape.QuoteCommand(words) }

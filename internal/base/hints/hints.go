// Package hints gives an error the fix that a person can apply.
//
// A hint is a value in the error's tree, and no part of what Error returns. So wrap an error with %w, and show it with
// [Render]. A type of error can have a hint of its own by a method ErrorHint() string.
package hints

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"
)

// A carrier is an error with a hint of its own, which may be empty.
type carrier interface{ ErrorHint() string }

type hinted struct {
	error
	hint string
}

func (h *hinted) ErrorHint() string { return h.hint }
func (h *hinted) Unwrap() error     { return h.error }

// With returns err with a hint: a command, or a sentence that says what to do.
func With(err error, hint string) error {
	if hint == "" {
		return err
	}
	return &hinted{err, hint}
}

// Of returns the hints of err and of all errors that it wraps or joins, on one line. An inner hint comes first.
func Of(err error) string {
	var all []string
	for _, cause := range causes(err) {
		all = append(all, Of(cause))
	}
	all = append(all, own(err))
	return strings.Join(slices.DeleteFunc(all, func(hint string) bool { return hint == "" }), "; ")
}

// Line returns the message of err on one line, without hints.
func Line(err error) string {
	return strings.NewReplacer("\n  ", "; ", "\n", "; ").Replace(err.Error())
}

// Render returns err as a person reads it: each hint is on a line of its own, below the message that it belongs to.
// It returns "" for nil.
func Render(err error) string {
	if err == nil {
		return ""
	}
	head := err.Error()
	var tail, unquoted string
	for _, cause := range slices.Backward(causes(err)) {
		message := cause.Error()
		at := strings.LastIndex(head, message)
		if at < 0 { // err has shortened or reworded it.
			unquoted = Text("", Of(cause)) + unquoted
			continue
		}
		tail = Render(cause) + head[at+len(message):] + tail
		head = head[:at]
	}
	return Text(head+tail+unquoted, own(err))
}

// Text lays out a message and its hint as [Render] does, for a notice that is no error.
func Text(message, hint string) string {
	if hint == "" {
		return message
	}
	return message + "\n  hint: " + hint
}

func own(err error) string {
	if c, ok := err.(carrier); ok {
		return c.ErrorHint()
	}
	return ""
}

func causes(err error) []error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()
	}
	if cause := errors.Unwrap(err); cause != nil {
		return []error{cause}
	}
	return nil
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

package hclfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// Error is one mistake in a file, and how to fix it.
type Error struct {
	File    string
	Line    int
	Column  int
	Problem string
	Hint    string
	Cause   string // the key elsewhere in the file whose value causes the error, if any: "firewall.egress"
}

func (e Error) String() string { return hints.Render(e.asError()) }

func (e Error) asError() error {
	return hints.With(fmt.Errorf("%s:%d: %s", e.File, e.Line, shorten(e.Problem)), shorten(e.Hint))
}

// maxShown and maxProblem keep the first errors on the screen of a serial console.
const (
	maxShown   = 8   // errors
	maxProblem = 400 // bytes
)

func shorten(s string) string {
	if len(s) <= maxProblem {
		return s
	}
	return strings.ToValidUTF8(s[:maxProblem], "") + "…"
}

// Errors are all mistakes in one file, in the order of its lines.
type Errors []Error

func (es Errors) Error() string { return fmt.Sprint(errors.Join(es.Unwrap()...)) }

// Unwrap returns the first errors, and one with the number of the others.
func (es Errors) Unwrap() []error {
	var shown []error
	for _, e := range es[:min(len(es), maxShown)] {
		shown = append(shown, e.asError())
	}
	if more := len(es) - maxShown; more > 0 {
		shown = append(shown, fmt.Errorf("errors not shown: %d", more))
	}
	return shown
}

func (es *Errors) add(at hcl.Range, hint, format string, args ...any) {
	*es = append(*es, Error{
		File: at.Filename, Line: at.Start.Line, Column: at.Start.Column,
		Problem: fmt.Sprintf(format, args...), Hint: hint,
	})
}

// addDiagnostic adds an error of the HCL library. Its summary becomes the problem, and its detail the hint.
func (es *Errors) addDiagnostic(file string, d *hcl.Diagnostic) {
	at := top(file)
	if d.Subject != nil {
		at = *d.Subject
	}
	es.add(at, strings.Join(strings.Fields(d.Detail), " "), "%s", lowerFirst(d.Summary))
}

// orNil returns the errors sorted and without secrets. It returns nil for an empty list, which would not be nil in an
// error interface.
func (es Errors) orNil() error {
	if len(es) == 0 {
		return nil
	}
	// The checks do not quote the value of a key that is meant for a secret. These patterns catch a secret that was
	// pasted into any other key: tokens, private keys, and URLs with a password or a query.
	word := regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\S+`)
	secret := regexp.MustCompile(`\bhv[sbr]\.|\b[sbr]\.[\w-]{24}|(?i:AGE-SECRET-KEY)|PRIVATE KEY|\b(AKIA|ASIA)\w{16}|://.*[@?]`)
	for i := range es {
		es[i].Problem = word.ReplaceAllStringFunc(es[i].Problem, func(value string) string {
			if secret.MatchString(value) {
				return "[redacted]"
			}
			return value
		})
	}
	slices.SortStableFunc(es, func(a, b Error) int {
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
	return es
}

// top is the beginning of a file.
func top(file string) hcl.Range {
	return hcl.Range{Filename: file, Start: hcl.InitialPos, End: hcl.InitialPos}
}

func lowerFirst(s string) string {
	if s == "" {
		return s
	}
	return strings.ToLower(s[:1]) + s[1:]
}

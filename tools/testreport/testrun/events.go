package testrun

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
)

// event is a line of `go test -json`; see `go doc cmd/test2json`.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

// result is the outcome of a test, or of a package if name is empty.
type result struct {
	pkg, name string
	action    string // "pass", "fail" or "skip"; empty if it never ended
	seconds   float64
	output    []string
}

// String names the test by the directory of its package.
func (r *result) String() string {
	return strings.TrimSpace(strings.TrimPrefix(r.pkg, "github.com/strongroom/strongroom/") + " " + r.name)
}

// logged matches the first line of a message of testing.T.
var logged = regexp.MustCompile(`^\s+\S+\.go:\d+: ?`)

// reason returns the first line of the last message of a test, which for a skipped test is the message of Skip.
func (r *result) reason() string {
	var last string
	for _, line := range r.output {
		if prefix := logged.FindString(line); prefix != "" {
			last = strings.TrimSpace(line[len(prefix):])
		}
	}
	if last == "" {
		return "no reason was given"
	}
	return last
}

// follow reads events to their end, and prints each package when it has ended. It returns every package and test.
// It calls ended for each top-level test, with all results so far.
func follow(out io.Writer, in io.Reader, ended func(test *result, all []*result)) ([]*result, error) {
	var all []*result
	type key struct{ pkg, name string }
	running := map[key]*result{}
	for lines := bufio.NewReader(in); ; {
		line, err := lines.ReadBytes('\n')
		if len(line) == 0 && errors.Is(err, io.EOF) {
			break
		} else if err != nil && !errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("read the events: %w", err)
		}
		var e event
		if json.Unmarshal(line, &e) != nil {
			fmt.Fprintf(out, "%s", line)
			continue
		}
		if e.Package == "" { // the compiler's
			fmt.Fprint(out, e.Output)
			continue
		}
		k := key{e.Package, e.Test}
		r := running[k]
		if r == nil || e.Action == "start" || e.Action == "run" {
			r = &result{pkg: e.Package, name: e.Test}
			running[k], all = r, append(all, r)
		}
		switch e.Action {
		case "output":
			if !strings.HasPrefix(e.Output, "=== ") {
				r.output = append(r.output, e.Output)
			}
		case "pass", "fail", "skip":
			r.action, r.seconds = e.Action, e.Elapsed
			if e.Test == "" {
				printPackage(out, r, all)
			} else if !strings.Contains(e.Test, "/") {
				ended(r, all)
			}
		}
	}
	for _, r := range all {
		if r.name == "" && r.action == "" {
			printPackage(out, r, all)
		}
	}
	return all, nil
}

// printPackage prints a line for a package that has passed. Of any other it prints the output, without that of the
// tests that passed or were skipped.
func printPackage(out io.Writer, p *result, all []*result) {
	switch p.action {
	case "skip": // it has no tests
	case "pass":
		fmt.Fprintf(out, "ok   %6.1f s  %s\n", p.seconds, p)
	default:
		for _, r := range all {
			if r.pkg == p.pkg && r.name != "" && r.failed() {
				fmt.Fprintf(out, "=== %s\n%s", r, strings.Join(r.output, ""))
			}
		}
		fmt.Fprint(out, strings.Join(p.output, ""))
	}
}

// failed includes what never ended, such as a test that was running when its package timed out.
func (r *result) failed() bool { return r.action != "pass" && r.action != "skip" }

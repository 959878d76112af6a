package testrun

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

const slowestShown = 15

// ErrNoTest means that nothing has failed, and nothing has passed.
var ErrNoTest = errors.New("no test has run")

// Report follows a run of tests and prints its summary. The error says why the run does not count as passed.
// The observer may be nil.
func Report(out io.Writer, events io.Reader, allowedFile string, observe Observer) error {
	allowed, err := readAllowed(allowedFile)
	if err != nil {
		return err
	}
	all, err := follow(out, events, func(test *result, all []*result) {
		if observe != nil {
			observe(test.name, Outcome{verdictOf(test, all, allowed), test.seconds})
		}
	})
	if err != nil {
		return err
	}
	var passed, failed []*result
	expected, unexpected := map[string][]*result{}, map[string][]*result{} // skipped tests by reason
	skipped := 0
	for _, r := range all {
		switch {
		case r.failed():
			failed = append(failed, r)
		case r.name == "":
		case r.action == "pass":
			passed = append(passed, r)
		default:
			skipped++
			if why := whyAllowed(r, allowed); why != "" {
				expected[why] = append(expected[why], r)
			} else {
				unexpected[r.reason()] = append(unexpected[r.reason()], r)
			}
		}
	}
	printSlowest(out, passed)
	printSkipped(out, "Skipped", expected)
	printSkipped(out, "Skipped, and NOT ALLOWED", unexpected)
	if len(failed) > 0 {
		fmt.Fprintln(out, "\nFailed:")
		for _, r := range failed {
			fmt.Fprintf(out, "  %s\n%s", r, r.excerpt())
		}
	}
	fmt.Fprintf(out, "\n%d tests passed, %d were skipped.\n", len(passed), skipped)
	switch {
	case len(failed) > 0:
		return errors.New("tests have failed")
	case len(unexpected) > 0:
		return fmt.Errorf("tests were skipped that %s does not allow\nhint: provide what they need; most need root and `make deps`", allowedFile)
	case len(passed) == 0:
		return ErrNoTest
	}
	return nil
}

// printSlowest lists top-level tests. The time of a test does not include its parallel subtests.
func printSlowest(out io.Writer, tests []*result) {
	tests = slices.DeleteFunc(slices.Clone(tests), func(r *result) bool { return strings.Contains(r.name, "/") })
	slices.SortStableFunc(tests, func(a, b *result) int { return cmp.Compare(b.seconds, a.seconds) })
	fmt.Fprintln(out, "\nSlowest tests:")
	for _, r := range tests[:min(len(tests), slowestShown)] {
		fmt.Fprintf(out, "  %6.1f s  %s\n", r.seconds, r)
	}
}

func printSkipped(out io.Writer, heading string, byReason map[string][]*result) {
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		fmt.Fprintf(out, "\n%s: %s\n", heading, reason)
		for _, r := range byReason[reason] {
			fmt.Fprintf(out, "  %s\n", r)
		}
	}
}

// allowance is a kind of skip that does not fail the run.
type allowance struct {
	pattern *regexp.Regexp // of "PACKAGE TEST: MESSAGE"
	why     string
}

// whyAllowed returns "" for a skip that is not allowed.
func whyAllowed(skipped *result, allowed []allowance) string {
	for _, a := range allowed {
		if a.pattern.MatchString(skipped.String() + ": " + skipped.reason()) {
			return a.why
		}
	}
	return ""
}

// readAllowed reads reasons, each followed by its indented patterns.
func readAllowed(path string) ([]allowance, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var allowed []allowance
	why := ""
	for i, line := range strings.Split(string(text), "\n") {
		switch trimmed := strings.TrimSpace(line); {
		case trimmed == "" || trimmed[0] == '#':
		case line[0] == trimmed[0]:
			why = trimmed
		case why == "":
			return nil, fmt.Errorf("%s:%d: a pattern must follow the reason for which it is allowed", path, i+1)
		default:
			pattern, err := regexp.Compile(trimmed)
			if err != nil {
				return nil, fmt.Errorf("%s:%d: %w", path, i+1, err)
			}
			allowed = append(allowed, allowance{pattern, why})
		}
	}
	return allowed, nil
}

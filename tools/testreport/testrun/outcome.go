// Package testrun reads the output of `go test -json`, and decides whether the run has passed.
package testrun

import "strings"

// Verdict is how a test has ended, together with its subtests.
type Verdict string

// The verdicts. A skip that is not allowed is a failure.
const (
	Passed  Verdict = "passed"
	Skipped Verdict = "with skips" // The test or a subtest was skipped, and the rest has passed.
	Failed  Verdict = "failed"
)

// Outcome describes a top-level test. Its time does not include its parallel subtests.
type Outcome struct {
	Verdict Verdict `json:"verdict"`
	Seconds float64 `json:"seconds"`
}

// Observer is called as soon as a top-level test has ended.
type Observer func(test string, o Outcome)

func verdictOf(test *result, all []*result, allowed []allowance) Verdict {
	if test.failed() {
		return Failed
	}
	verdict := Passed
	for _, r := range all {
		top, _, _ := strings.Cut(r.name, "/")
		if r.pkg != test.pkg || top != test.name || r.action != "skip" {
			continue
		}
		if whyAllowed(r, allowed) == "" {
			return Failed
		}
		verdict = Skipped
	}
	return verdict
}

package preflight

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
)

// Outcome is the result of one check.
type Outcome string

// The outcomes. Unknown does not pass.
const (
	Pass    Outcome = "works"
	Fail    Outcome = "fails"
	Unknown Outcome = "unknown"
)

// The errors of [Report.Err].
var (
	ErrFails   = errors.New("at least one check failed")
	ErrUnknown = errors.New("not everything could be checked")
)

// Finding is the result of one check of one machine or account.
type Finding struct {
	Subject string  `json:"subject"`
	Check   string  `json:"check"`
	Outcome Outcome `json:"outcome"`
	// Detail is what was seen, or the cause.
	Detail string `json:"detail"`
	Remedy string `json:"remedy,omitempty"`
}

// Report collects findings. Concurrent checks each fill a report of their own, and [Report.Append] joins them.
type Report struct {
	// Subject names the machine or account of the findings that are added next.
	Subject  string
	Findings []Finding
}

// Pass records a check that has passed, with what it saw.
func (r *Report) Pass(check, format string, args ...any) {
	r.Findings = append(r.Findings, Finding{r.Subject, check, Pass, fmt.Sprintf(format, args...), ""})
}

// Fail records something that will not work. A hint of the cause replaces the remedy, because it is more specific.
func (r *Report) Fail(check string, cause error, remedy string) { r.add(check, Fail, cause, remedy) }

// Unknown records a check that could not be made. A hint of the cause replaces the remedy.
func (r *Report) Unknown(check string, cause error, remedy string) {
	r.add(check, Unknown, cause, remedy)
}

func (r *Report) add(check string, outcome Outcome, cause error, remedy string) {
	detail, hint := hints.Line(cause), hints.Of(cause)
	if hint != "" {
		remedy = hint
	}
	r.Findings = append(r.Findings, Finding{r.Subject, check, outcome, detail, remedy})
}

// Append adds the findings of another report.
func (r *Report) Append(other *Report) { r.Findings = append(r.Findings, other.Findings...) }

func (r *Report) count(outcome Outcome) int {
	n := 0
	for _, f := range r.Findings {
		if f.Outcome == outcome {
			n++
		}
	}
	return n
}

// Outcome returns the worst outcome. A report without findings is unknown.
func (r *Report) Outcome() Outcome {
	switch {
	case r.count(Fail) > 0:
		return Fail
	case len(r.Findings) > 0 && r.count(Pass) == len(r.Findings):
		return Pass
	}
	return Unknown
}

// Err returns nil if everything works, and otherwise [ErrFails] or [ErrUnknown].
func (r *Report) Err() error {
	switch r.Outcome() {
	case Pass:
		return nil
	case Fail:
		return ErrFails
	}
	return ErrUnknown
}

// MarshalJSON returns the outcome and the findings.
func (r *Report) MarshalJSON() ([]byte, error) {
	return json.Marshal(struct {
		Outcome  Outcome   `json:"outcome"`
		Findings []Finding `json:"findings"`
	}{r.Outcome(), append([]Finding{}, r.Findings...)})
}

// WriteText prints the findings below their subjects, and then their numbers.
func (r *Report) WriteText(w io.Writer) error {
	var out strings.Builder
	subject := ""
	for _, f := range r.Findings {
		if f.Subject != subject {
			subject = f.Subject
			fmt.Fprintln(&out, page.Printable(subject))
		}
		word := string(f.Outcome)
		if f.Outcome != Pass {
			word = strings.ToUpper(word)
		}
		fmt.Fprintf(&out, "  %-8s %s\n", word, page.Printable(f.Check+": "+f.Detail))
		if f.Remedy != "" {
			fmt.Fprintf(&out, "  %-8s hint: %s\n", "", page.Printable(f.Remedy))
		}
	}
	fmt.Fprintf(&out, "\n%d passed, %d failed, %d could not be determined.\n", r.count(Pass), r.count(Fail), r.count(Unknown))
	_, err := io.WriteString(w, out.String())
	return err
}

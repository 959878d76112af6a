package report_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// jsonMember returns a member of a JSON object as the reports write it.
func jsonMember(t *testing.T, name, value string) string {
	t.Helper()
	quoted, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return `"` + name + `": ` + string(quoted)
}

func TestTextIsNoMarkupOfAFormat(t *testing.T) {
	for _, c := range []struct {
		format             report.Format
		text, member, want string
	}{
		{report.SARIF, "${HOME} and {0}", "text", "${{HOME}} and {{0}}"},
		{report.SARIF, `[a\b](https://example.org)`, "text", `\[a\\b\](https://example.org)`},
		{report.SARIF, `\\server\share`, "text", `\\\\server\\share`},
		{report.SARIF, `[::1]:8200 a\b`, "text", `[::1]:8200 a\b`},
		{report.OSCAL, `{{ insert: param, x }}`, "statement", `\{\{ insert: param, x \}\}`},
		{report.OSCAL, `2^8^ "on"`, "statement", `2\^8\^ \"on\"`},
		{report.OSCAL, "- a", "statement", `\- a`},
		{report.OSCAL, "+ a", "statement", `\+ a`},
		{report.OSCAL, "---", "statement", `\---`},
		{report.OSCAL, "12. a", "statement", `12\. a`},
		{report.OSCAL, "1) a", "statement", `1\) a`},
		{report.OSCAL, "1.5 GiB", "statement", `1.5 GiB`},
		{report.OSCAL, "     a_b", "statement", `a\_b`},
	} {
		d := report.New(result(), "1.2.3")
		d.Controls[0].Rationale = c.text
		if want := jsonMember(t, c.member, c.want); !strings.Contains(string(write(t, d, c.format, report.Options{})), want) {
			t.Errorf("%s of %q lacks %s", c.format, c.text, want)
		}
	}
}

func TestEveryMessageOfSARIFEscapesBraces(t *testing.T) {
	content := write(t, poisoned("{0}"), report.SARIF, report.Options{Verbose: true})
	for line := range strings.Lines(string(content)) {
		if strings.Contains(line, `"text":`) && strings.Contains(strings.ReplaceAll(line, "{{0}}", ""), "{0}") {
			t.Errorf("a placeholder without an argument: %s", line)
		}
	}
}

func TestAFixKeepsItsLines(t *testing.T) {
	d := report.New(result(), "1.2.3")
	d.Controls[0].Fix = "swapoff -a\necho \"done\""
	for format, want := range map[report.Format]string{
		report.JUnit: "hint: swapoff -a\n      echo \"done\"\n",
		report.SARIF: jsonMember(t, "text", "Fix: swapoff -a\necho \"done\""),
		report.OSCAL: jsonMember(t, "description", "swapoff -a\n\n"+`echo \"done\"`),
	} {
		if !strings.Contains(string(write(t, d, format, report.Options{})), want) {
			t.Errorf("%s lacks %q", format, want)
		}
	}
}

func TestAWaiverThatNeverEndsIsInEveryFormat(t *testing.T) {
	nist := oscalSchema(t)
	for end, days := range map[time.Time]string{
		time.Date(2426, 3, 4, 5, 6, 7, 0, time.UTC):      "146097 days left", // 400 years
		time.Date(3226, 3, 4, 5, 6, 7, 0, time.UTC):      "438291 days left",
		time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC): "2912380 days left",
	} {
		r := result()
		r.Controls[4].Waiver.Expires = end
		d := report.New(r, "1.2.3")
		for _, format := range everyFormat {
			content := write(t, d, format, report.Options{Verbose: true})
			if format != report.Prometheus && !strings.Contains(string(content), end.Format(time.DateOnly)) {
				t.Errorf("%s lacks the end %s", format, end)
			}
			if format == report.Text && !strings.Contains(string(content), days) {
				t.Errorf("the text lacks %q", days)
			}
			if format == report.OSCAL {
				if err := nist.Validate(decode(t, content)); err != nil {
					t.Errorf("%s: %v", end, err)
				}
			}
		}
	}
}

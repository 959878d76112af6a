package report

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// outcomes in the order in which a summary names them.
var outcomes = []control.Outcome{control.Pass, control.Fail, control.Unknown, control.Pending, control.Waived, control.NotApplicable}

var marks = map[control.Outcome]struct{ word, color string }{
	control.Pass:          {"pass", "32"},
	control.Fail:          {"FAIL", "1;31"},
	control.Unknown:       {"UNKNOWN", "1;33"},
	control.Pending:       {"pending", "36"},
	control.Waived:        {"waived", "35"},
	control.NotApplicable: {"n/a", "2"},
}

// WriteText writes a report for a terminal or a console: what needs attention first, then one line per control, and the
// verdict last, where it stays on the screen.
func WriteText(w io.Writer, d *Document, o Options) error {
	if d.existing() {
		return writeByGuide(w, d, o)
	}
	t := &text{Options: o, at: d.Started}
	bad := attention(d)
	if len(bad) > 0 && !o.Brief {
		t.heading("needs attention")
	}
	reason := configureError(bad)
	var consequences []string
	for _, c := range bad {
		if o.Brief && reason != "" && c.lacksOnlyConfiguration() {
			consequences = append(consequences, c.ID)
			continue
		}
		t.control(c)
	}
	if len(consequences) > 0 {
		t.unconfigured(reason, consequences)
	}
	if !o.Brief {
		family := ""
		for i := range d.Controls {
			c := &d.Controls[i]
			if c.Failed() {
				continue
			}
			if c.Family != family {
				family = c.Family
				t.heading(page.Printable(family))
			}
			t.control(c)
		}
		t.coverage(d.Assess())
	}
	t.verdict(d)
	_, err := io.WriteString(w, t.String())
	return err
}

func (t *text) verdict(d *Document) {
	color := map[check.Verdict]string{check.Pass: "1;32", check.Fail: "1;31", check.Unknown: "1;33"}[d.Verdict]
	var counts []string
	for _, out := range outcomes {
		if n := d.Summary[out.String()]; n > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", n, out))
		}
	}
	if warning := d.warning(); warning != "" {
		fmt.Fprintln(t, t.paint("1;33", warning))
	}
	fmt.Fprintf(t, "%s at stage %s: %s (baseline %s, %.0f ms)\n",
		t.paint(color, "verdict "+strings.ToUpper(string(d.Verdict))), d.Stage, strings.Join(counts, ", "), short(page.Printable(d.Baseline)), d.Seconds*1000)
}

// attention lists the controls that failed or are unknown: those that close the gate first, and failures before unknowns.
func attention(d *Document) []*Control {
	var bad []*Control
	for i := range d.Controls {
		if c := &d.Controls[i]; c.Failed() {
			bad = append(bad, c)
		}
	}
	rank := func(c *Control) int {
		n := 0
		if c.Severity != control.Must {
			n += 2
		}
		if c.Outcome == control.Unknown {
			n++
		}
		return n
	}
	slices.SortStableFunc(bad, func(a, b *Control) int { return rank(a) - rank(b) })
	return bad
}

type text struct {
	Options
	strings.Builder
	at time.Time // of the run
}

func (t *text) paint(color, s string) string {
	if !t.Color {
		return s
	}
	return "\x1b[" + color + "m" + s + "\x1b[0m"
}

func (t *text) heading(s string) { fmt.Fprintf(t, "%s\n", t.paint("1", s)) }

const indent = "           "

// control writes a control's line, and below it the facts and the hint.
func (t *text) control(c *Control) {
	m := marks[c.Outcome]
	note := ""
	if c.Failed() && c.Severity == control.Should {
		note = " (should: does not close the gate)"
	}
	if c.tolerated() {
		note = " (can reach all nodes at once: stops new joins, but not a member)"
	}
	fmt.Fprintf(t, "  %s  %-30s %s%s\n", t.paint(m.color, fmt.Sprintf("%-7s", m.word)), page.Printable(c.ID), page.Printable(c.Title), note)
	noted := map[string]bool{}
	for i := range c.Observations {
		o := &c.Observations[i]
		if usual, differs := strings.CutPrefix(o.Want, resource.NotDefault); differs && !t.Brief {
			fmt.Fprintf(t, "%s%s is %s (default: %s\n", indent, page.Printable(o.Source), cut(page.Printable(o.Got)), page.Printable(usual))
			continue
		}
		if o.Want == resource.Note && !t.Brief {
			if !noted[o.Got] {
				fmt.Fprintf(t, "%snote: %s\n", indent, page.Printable(o.Got))
			}
			noted[o.Got] = true
			continue
		}
		if !t.Verbose && o.Outcome != control.Fail && o.Outcome != control.Unknown {
			continue
		}
		fmt.Fprintf(t, "%s%s\n", indent, fact(o))
	}
	if c.Waiver != nil {
		fmt.Fprintf(t, "%s%s\n", indent, c.Waiver.sentence(c.Outcome, t.at))
	}
	if c.Failed() && c.Fix != "" {
		fmt.Fprintf(t, "%shint: %s\n", indent, page.Printable(c.Fix))
	}
}

// configureError returns why the node is not configured, or an empty string.
func configureError(controls []*Control) string {
	for _, c := range controls {
		for _, o := range c.Observations {
			if reason := check.ConfigureError(o.Got); reason != "" {
				return reason
			}
		}
	}
	return ""
}

// lacksOnlyConfiguration reports whether all that a control objects to is the absence of files that are written at boot.
func (c *Control) lacksOnlyConfiguration() bool {
	return !slices.ContainsFunc(c.Observations, func(o Observation) bool {
		objects := o.Outcome == control.Fail || o.Outcome == control.Unknown
		lacksFile := strings.HasPrefix(o.Source, "/run/") && strings.HasPrefix(o.Got, "absent")
		return objects && !lacksFile
	})
}

// unconfigured writes the cause, and only the names of the controls that fail because of it. Their hints would mislead on a
// node that merely waits for its first certificate.
func (t *text) unconfigured(reason string, ids []string) {
	fmt.Fprintf(t, "  These controls fail without a configuration: %s\n", strings.Join(printables(ids), ", "))
	fmt.Fprintf(t, "  The node is not configured yet: %s\n", page.Printable(reason))
}

// coverage writes the results for the hardening guide, with a line for each item that has failed.
func (t *text) coverage(items []Item) {
	var parts []string
	for _, count := range CountResults(items) {
		parts = append(parts, fmt.Sprintf("%s %d", strings.ToLower(page.Word(count.Outcome)), count.N))
	}
	if len(parts) > 0 {
		fmt.Fprintf(t, "%s %s\n", t.paint("1", "guide"), strings.Join(parts, ", "))
	}
	for _, item := range items {
		if item.Result != Failed && !t.Verbose {
			continue
		}
		fmt.Fprintf(t, "  %-4s %-15s  %s: %s\n", page.Printable(item.ID), strings.ToLower(page.Word(item.Result)),
			page.Printable(item.Title), page.Printable(item.Summary()))
		for _, evidence := range item.Evidence() {
			fmt.Fprintf(t, "       evidence to provide: %s\n", page.Printable(evidence))
		}
	}
}

// fact writes an observation on one line, with every string of the host escaped.
func fact(o *Observation) string {
	switch {
	case o.Error != "":
		return fmt.Sprintf("%s: unknown: %s", page.Printable(o.Source), cut(page.Printable(o.Error)))
	case o.Outcome == control.Pending:
		return page.Printable(o.Want)
	}
	return fmt.Sprintf("%s: want %s, got %s", page.Printable(o.Source), page.Printable(o.Want), cut(page.Printable(o.Got)))
}

// sentence names the owner of the waiver and its end, as of the time of the run.
func (w *Waiver) sentence(o control.Outcome, at time.Time) string {
	state := "waived until"
	switch {
	case !at.Before(w.Expires):
		state = "waiver expired on"
	case o != control.Waived:
		state = "unused waiver until"
	}
	return fmt.Sprintf("%s %s%s, by %s: %s", state, day(w.Expires), daysLeft(at, w.Expires), page.Printable(w.Owner), page.Printable(w.Reason))
}

// daysLeft gives the time until a waiver expires in whole days; empty for one that has expired.
func daysLeft(at, end time.Time) string {
	const perDay = 24 * 60 * 60 * 1000 // in milliseconds: a time.Duration ends at 292 years
	switch days := (end.UnixMilli() - at.UnixMilli()) / perDay; {
	case !at.Before(end):
		return ""
	case days == 0:
		return " (its last day)"
	case days == 1:
		return " (1 day left)"
	default:
		return fmt.Sprintf(" (%d days left)", days)
	}
}

func day(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }

func short(digest string) string { return fmt.Sprintf("%.12s", digest) }

// longest is how many characters of a value a line shows: some are lists of all system calls.
const longest = 300

func cut(s string) string {
	runes := []rune(s)
	if len(runes) <= longest {
		return s
	}
	return fmt.Sprintf("%s… (%d characters more in the JSON report)", string(runes[:longest]), len(runes)-longest)
}

func printables(list []string) []string {
	out := make([]string, len(list))
	for i, s := range list {
		out[i] = page.Printable(s)
	}
	return out
}

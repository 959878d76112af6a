package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/unmanaged"
)

// section is a part of a report that answers by the guide.
type section struct {
	title, color string
	outcomes     []control.Outcome // of the controls that it shows
}

var (
	notVerifiable = &section{"not verifiable on a host", "2", nil}
	met           = &section{"met", "32", nil}
	metInPart     = &section{"partly verified", "36", nil}
	accepted      = &section{"accepted by a waiver", "35", []control.Outcome{control.Waived}}
	undecided     = &section{"could not tell", "1;33", []control.Outcome{control.Unknown, control.Pending}}
	notMet        = &section{"not met", "1;31", []control.Outcome{control.Fail}}
)

// sections end with what needs work, where it stays on the screen.
var sections = []*section{notVerifiable, met, metInPart, accepted, undecided, notMet}

// sectionOf sorts an item by its result, and by what the reader can do about it.
func sectionOf(item Item, controls map[string]*Control) *section {
	shownIn := func(s *section) bool {
		return slices.ContainsFunc(item.Checks, func(c Check) bool {
			return c.Control != "" && slices.Contains(s.outcomes, controls[c.Control].Outcome)
		})
	}
	switch {
	case shownIn(notMet):
		return notMet
	case shownIn(undecided):
		return undecided
	case item.Result == Failed:
		return accepted
	case item.Result == Verified:
		return met
	case item.Result == PartlyVerified:
		return metInPart
	}
	return notVerifiable
}

// writeByGuide writes the report of a host that Strongroom did not make: its items of the guide, and below each what was found and what mends it.
func writeByGuide(w io.Writer, d *Document, o Options) error {
	t := &text{Options: o, at: d.Started}
	controls := map[string]*Control{}
	for i := range d.Controls {
		controls[d.Controls[i].ID] = &d.Controls[i]
	}
	if c := controls[unmanaged.ServerFound]; c != nil {
		for _, o := range c.Observations {
			title := cmp.Or(o.Got, o.Source)
			if o.Error == unmanaged.NeedsRoot {
				title = "hostcheck could not read which server runs here"
			} else if o.Error != "" {
				title += ": " + o.Error
			}
			t.heading(page.Printable(title))
		}
	}
	assessed := map[string]Item{}
	for _, item := range d.Assess() {
		assessed[item.ID] = item
	}
	shown := map[string]string{} // control → item below which it stands
	var counts []string
	for _, s := range sections {
		items := slices.DeleteFunc(slices.Clone(d.Guide), func(g GuideItem) bool { return sectionOf(assessed[g.Item], controls) != s })
		if len(items) == 0 {
			continue
		}
		counts = append(counts, fmt.Sprintf("%d %s", len(items), s.title))
		slices.SortStableFunc(items, func(a, b GuideItem) int { return cmp.Compare(risk(a, controls), risk(b, controls)) })
		fmt.Fprintf(t, "\n%s\n", t.paint(s.color, s.title))
		said, saidFor := "", "" // Many items lack the same thing.
		for _, g := range items {
			fmt.Fprintf(t, "  %-4s %s\n", page.Printable(g.Item), page.Printable(g.Title))
			if s == metInPart || s == notVerifiable && o.Verbose {
				t.openPoints(assessed[g.Item])
			}
			for _, id := range g.Controls {
				c := controls[id]
				if c == nil || !o.Verbose && !slices.Contains(s.outcomes, c.Outcome) || c.Outcome == control.Pass && !o.Verbose || c.Outcome == control.NotApplicable {
					continue
				}
				if missing := c.missing(); missing != "" {
					if missing != said {
						fmt.Fprintf(t, "       %s\n", page.Printable(missing))
					} else if saidFor != g.Item {
						fmt.Fprintf(t, "       for the same reason\n")
					}
					said, saidFor = missing, g.Item
					continue
				}
				if item := shown[id]; item != "" {
					fmt.Fprintf(t, "       %s: see %s\n", page.Printable(id), item)
					continue
				}
				shown[id] = page.Printable(g.Item)
				t.finding(c)
			}
		}
	}
	fmt.Fprintf(t, "\n%s %s: %s\n", page.Printable(d.Source.Name), page.Printable(d.Source.Revision), strings.Join(counts, ", "))
	t.verdict(d)
	_, err := io.WriteString(w, t.String())
	return err
}

// openPoints writes what the host could not verify about an item.
func (t *text) openPoints(item Item) {
	for _, c := range item.Checks {
		if c.State == Procedure {
			fmt.Fprintf(t, "       %s\n", page.Printable(c.Reason))
		} else if c.State != Passes {
			fmt.Fprintf(t, "       not checked: %s\n", page.Printable(c.Reason))
		}
	}
}

// risk orders the items: those with a must control first.
func risk(g GuideItem, controls map[string]*Control) int {
	for _, id := range g.Controls {
		if c := controls[id]; c != nil && c.Severity == control.Must && c.Failed() {
			return 0
		}
	}
	return 1
}

// missing is what a control waits for, if that is all there is to say: a token, a server that runs, or root.
func (c *Control) missing() string {
	out := ""
	for _, o := range c.Observations {
		text := cmp.Or(o.Got, o.Want)
		if c.Outcome != control.Pass && (o.Outcome == control.Pass || o.Outcome == control.NotApplicable) {
			continue
		}
		if o.Error == unmanaged.NeedsRoot {
			text = o.Error
		} else if o.Outcome != control.Pending {
			return ""
		}
		if out != "" && text != out {
			return ""
		}
		out = text
	}
	return out
}

// finding writes a control with what was found, and the lines that mend it, ready to be copied.
func (t *text) finding(c *Control) {
	fmt.Fprintf(t, "       %s: %s\n", page.Printable(c.ID), page.Printable(c.Title))
	fixes := ""
	for i := range c.Observations {
		o := &c.Observations[i]
		if !t.Verbose && (o.Outcome == control.Pass || o.Outcome == control.NotApplicable) {
			continue
		}
		line := fact(o)
		if o.Outcome == control.Pending {
			line = page.Printable(cmp.Or(o.Got, o.Want)) // what is missing to tell
		}
		fmt.Fprintf(t, "         %s\n", line)
		if o.Fix == "" || o.Fix == fixes { // several findings with one fix
			continue
		}
		fixes = o.Fix
		for line := range strings.Lines(o.Fix) {
			fmt.Fprintf(t, "           %s\n", t.paint("36", page.Printable(strings.TrimSuffix(line, "\n"))))
		}
	}
	if c.Waiver != nil {
		fmt.Fprintf(t, "         %s\n", c.Waiver.sentence(c.Outcome, t.at))
	}
}

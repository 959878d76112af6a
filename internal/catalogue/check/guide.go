package check

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// coverage folds the results of the controls into one for each item of the guide. A procedure does not count
// beside a control that checks the host, but its reason is kept for the auditor, who has to verify it elsewhere.
func coverage(g control.Guide, results []ControlResult) []GuideResult {
	out := make([]GuideResult, 0, len(g.Items))
	for _, item := range g.Items {
		r := GuideResult{Item: item}
		var checked []control.Outcome
		var procedures, waiting, unmet []string
		incomplete := false
		for _, c := range results {
			if !slices.Contains(c.Control.Guide, item.ID) {
				continue
			}
			r.Controls = append(r.Controls, c.Control.ID)
			if c.Control.Procedural() && c.Outcome == control.NotApplicable {
				procedures = append(procedures, reasons(c)...)
				continue
			}
			checked = append(checked, c.Outcome)
			if control.Unmet(c.Observations) {
				unmet = append(unmet, c.Control.ID)
			}
			if c.Outcome == control.Pending {
				waiting = append(waiting, c.Control.ID)
				incomplete = incomplete || control.Incomplete(c.Observations)
			}
		}
		switch {
		case len(checked) > 0:
			r.Outcome = control.WorstOutcome(checked)
			if len(procedures) > 0 {
				procedures[0] = "cannot be verified on a host: " + procedures[0]
			}
			if r.Outcome == control.Pass && len(waiting) > 0 {
				procedures = append(procedures, "not checked yet: "+strings.Join(waiting, ", "))
			}
			if incomplete && (r.Outcome == control.Pass || r.Outcome == control.Waived) {
				r.Outcome = control.Pending
			}
			if r.Outcome == control.Pass && len(unmet) > 0 {
				r.Outcome = control.NotApplicable
			}
			if len(unmet) > 0 {
				procedures = append(procedures, "a container cannot meet "+strings.Join(unmet, ", "))
			}
		case len(procedures) > 0:
			r.Outcome = control.NotApplicable
		default:
			r.Outcome = control.Unknown
			procedures = append(procedures, fmt.Sprintf("no control of this profile covers %s", item.ID))
		}
		r.Reason = strings.Join(procedures, "; ")
		out = append(out, r)
	}
	return out
}

func reasons(c ControlResult) []string {
	var out []string
	for _, o := range c.Observations {
		if o.Outcome == control.NotApplicable && o.Got != "" {
			out = append(out, o.Got)
		}
	}
	return out
}

package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/page"
)

// Summary says in one line why the item has its result, apart from the team's evidence.
func (i Item) Summary() string {
	var parts []string
	failures := i.titles(Fails, Waived)
	if len(failures) > 0 {
		label := when(len(i.titles(Fails)) == 0, "Not met, with a waiver: ", "Not met: ")
		parts = append(parts, label+failures[0]+when(len(failures) > 1, fmt.Sprintf(", and %d more", len(failures)-1), ""))
	}
	all := len(i.titles(Fails, Waived, Unchecked, PassesInPart, Passes))
	passing := all - len(i.titles(Fails, Waived, Unchecked, PassesInPart))
	if all > 0 {
		parts = append(parts, fmt.Sprintf("%d of %s passed", passing, page.Plural(all, "check", "checks")))
	}
	if open := all - passing - len(failures); open > 0 {
		parts = append(parts, fmt.Sprintf("%d could not be run%s", open, when(len(i.titles(PassesInPart)) > 0, " in full", "")))
	}
	for _, c := range i.Checks {
		if c.Title == "" && c.State == Unchecked {
			parts = append(parts, "Not checked"+onNodes(c.Nodes))
		}
	}
	if len(parts) == 0 {
		return "No host can verify this."
	}
	return strings.Join(parts, ". ") + "."
}

// titles returns a title for each check that has one of the states on some node. Two images may word it differently.
func (i Item) titles(states ...State) []string {
	var titles []string
	seen := map[string]bool{}
	for _, c := range i.Checks {
		key := cmp.Or(c.Control, c.Title)
		if key != "" && slices.Contains(states, c.State) && !seen[key] {
			seen[key] = true
			titles = append(titles, c.Title)
		}
	}
	return titles
}

// Evidence lists what the team has to provide for the item.
func (i Item) Evidence() []string {
	var list []string
	for _, c := range i.Checks {
		if c.State != Procedure {
			continue
		}
		_, evidence, found := strings.Cut(c.Reason, evidenceIs)
		if !found {
			evidence = c.Reason
		}
		if !slices.Contains(list, evidence) {
			list = append(list, evidence)
		}
	}
	if len(list) == 0 && i.Result == NeedsEvidence {
		return []string{"a report in which the checks could be run, or your own proof of the requirement"}
	}
	return list
}

func onNodes(nodes []string) string {
	if len(nodes) == 0 {
		return ""
	}
	return " on " + strings.Join(nodes, ", ")
}

// CountResults returns the results that occur, and how often.
func CountResults(items []Item) []page.Part {
	var parts []page.Part
	for _, r := range Results {
		if n := len(WithResult(items, r)); n > 0 {
			parts = append(parts, page.Part{Outcome: r, N: n})
		}
	}
	return parts
}

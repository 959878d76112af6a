package fleet

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// Headline sums up the results. It never says that the cluster passes, because no host can verify the whole guide.
func (a *Audit) Headline() string {
	verified := len(report.WithResult(a.Items, report.Verified))
	failed := len(report.WithResult(a.Items, report.Failed))
	headline := fmt.Sprintf("%d of %d items verified, %d failed", verified, len(a.Items), failed)
	if len(a.Gaps) > 0 {
		return "Incomplete: " + headline
	}
	return headline
}

// Failures are the items that have failed.
func (a *Audit) Failures() []report.Item {
	return slices.DeleteFunc(slices.Clone(a.Items), func(i report.Item) bool { return i.Result != report.Failed })
}

// Notices are what the person who writes the report should know without opening it.
func (a *Audit) Notices() []string {
	var notices []string
	if len(a.Gaps) > 0 {
		notices = append(notices, "the report is incomplete. "+strings.Join(a.Gaps, " "))
	}
	var failed []string
	for _, item := range a.Failures() {
		failed = append(failed, fmt.Sprintf("%s (%s)", item.ID, item.Title))
	}
	if len(failed) > 0 {
		notices = append(notices, fmt.Sprintf("%s failed: %s.", page.Plural(len(failed), "item has", "items have"), strings.Join(failed, ", ")))
	}
	return notices
}

// Tone is the class that colours the headline of an audit.
func (f *Fleet) Tone() string {
	anyNode := func(verdict string) bool {
		return slices.ContainsFunc(f.Nodes, func(n Node) bool { return n.Verdict == verdict })
	}
	switch {
	case len(f.Audit.Failures()) > 0 || anyNode(Fail):
		return Fail
	case len(f.Audit.Gaps) > 0 || anyNode(Unknown):
		return Unknown
	}
	return string(report.PartlyVerified)
}

// Servers returns each release that the nodes run.
func (f *Fleet) Servers() []report.Server {
	var list []report.Server
	for _, n := range f.ByName() {
		if n.Server != nil && !slices.Contains(list, *n.Server) {
			list = append(list, *n.Server)
		}
	}
	return list
}

// ByName returns the nodes in the order of their names.
func (f *Fleet) ByName() []Node {
	return slices.SortedStableFunc(slices.Values(f.Nodes), func(a, b Node) int { return natural(a.Name, b.Name) })
}

// Counts says how many of the node's controls have each outcome.
func (n Node) Counts() string {
	count := map[control.Outcome]int{}
	for _, o := range n.Outcomes {
		count[o]++
	}
	var parts []string
	for _, o := range []control.Outcome{control.Pass, control.Fail, control.Unknown, control.Waived, control.Pending, control.NotApplicable} {
		if count[o] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", count[o], strings.ToLower(page.Word(o))))
		}
	}
	return strings.Join(parts, ", ")
}

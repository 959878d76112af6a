package report

import (
	"cmp"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// Result is what the reports of one or more nodes prove about an item of the hardening guide.
type Result string

const (
	Verified       Result = "verified"        // every check has passed on every node
	PartlyVerified Result = "partly-verified" // some have passed and none has failed; the rest was not checked, or is a procedure
	Failed         Result = "failed"          // a check has failed on some node, with or without a waiver
	NeedsEvidence  Result = "needs-evidence"  // nothing was verified
)

// Results are in the order in which a summary names them.
var Results = []Result{Verified, PartlyVerified, NeedsEvidence, Failed}

// Subject is a node whose report is assessed.
type Subject struct {
	Name   string
	Report *Document // nil if Doubt says why there is none
	// Doubt is why the report is no evidence of the node's present state. Only its failures count then.
	Doubt string
	// Outage is why the node's server cannot be asked now, such as "the server is sealed". What the agent has read
	// from it earlier does not count then.
	Outage string
}

// Item is an item of the guide with its result.
type Item struct {
	control.GuideItem
	Result Result  `json:"result"`
	Checks []Check `json:"checks"` // the most urgent first
}

// Assess rates the items of the guide on a day. It reads only the controls of the reports, and never the results that
// they state, so that it rates the reports of every release alike.
func Assess(guide []control.GuideItem, subjects []Subject, now time.Time) []Item {
	found := map[string][]Check{} // by item
	for _, s := range subjects {
		own := s.checks(now)
		for _, g := range guide {
			found[g.ID] = append(found[g.ID], s.completed(own[g.ID])...)
		}
	}
	items := make([]Item, 0, len(guide))
	for _, g := range guide {
		checks := merge(withoutStandbys(found[g.ID]))
		items = append(items, Item{g, resultOf(checks), checks})
	}
	return items
}

// Assess rates the items of the report's own guide, as of the time of the report.
func (d *Document) Assess() []Item {
	var guide []control.GuideItem
	for _, g := range d.Guide {
		guide = append(guide, control.GuideItem{ID: g.Item, Title: g.Title, Level: g.Level, Asks: g.Asks})
	}
	return Assess(guide, []Subject{{Report: d}}, d.Started)
}

func resultOf(checks []Check) Result {
	some := func(states ...State) bool {
		return slices.ContainsFunc(checks, func(c Check) bool { return slices.Contains(states, c.State) })
	}
	switch {
	case some(Fails, Waived):
		return Failed
	case !some(Passes, PassesInPart):
		return NeedsEvidence
	case some(PassesInPart, Unchecked, Procedure):
		return PartlyVerified
	}
	return Verified
}

// completed names the node in its checks of one item, and adds one if the node proves nothing about that item.
func (s Subject) completed(checks []Check) []Check {
	switch {
	case s.Doubt != "":
		checks = append(checks, Check{State: Unchecked, Reason: s.Doubt})
	case !slices.ContainsFunc(checks, func(c Check) bool { return c.Control != "" }):
		checks = append(checks, Check{State: Unchecked, Reason: "no control of the image covers this item"})
	}
	if s.Name != "" {
		for i := range checks {
			checks[i].Nodes = []string{s.Name}
		}
	}
	return checks
}

// withoutStandbys drops what a standby has left to the active node, if another node has answered for that control.
func withoutStandbys(checks []Check) []Check {
	answered := map[string]bool{}
	for _, c := range checks {
		if !c.leftToActive {
			answered[c.Control] = true
		}
	}
	return slices.DeleteFunc(checks, func(c Check) bool { return c.leftToActive && answered[c.Control] })
}

// merge joins the checks that are the same on several nodes.
func merge(checks []Check) []Check {
	merged := []Check{}
	for _, c := range checks {
		i := slices.IndexFunc(merged, func(m Check) bool { return m.Control == c.Control && m.State == c.State && m.Reason == c.Reason })
		if i < 0 {
			merged = append(merged, c)
			continue
		}
		merged[i].Nodes = append(merged[i].Nodes, c.Nodes...)
	}
	slices.SortStableFunc(merged, func(a, b Check) int {
		return cmp.Compare(slices.Index(states, a.State), slices.Index(states, b.State))
	})
	return merged
}

// WithResult returns the ids of the items that have a result.
func WithResult(items []Item, r Result) []string {
	var ids []string
	for _, item := range items {
		if item.Result == r {
			ids = append(ids, item.ID)
		}
	}
	return ids
}

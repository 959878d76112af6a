package report

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/host"
	"github.com/strongroom/strongroom/internal/catalogue/resource"
)

// Check is what one control proves on some nodes. A check without a control is about the nodes as a whole.
type Check struct {
	Control string   `json:"control,omitempty"`
	Title   string   `json:"title,omitempty"`
	State   State    `json:"state"`
	Reason  string   `json:"reason,omitempty"` // what has failed, why it was not checked, or which evidence is needed
	Nodes   []string `json:"nodes,omitempty"`

	leftToActive bool // all that the node has not checked is what only the active node can
}

// State is stricter than a control's outcome, which may be a pass although some of its facts were not read.
type State string

const (
	Fails        State = "fail"
	Waived       State = "waived"
	Procedure    State = "procedure" // for people or other machines
	Unchecked    State = "not-checked"
	PassesInPart State = "partly-checked"
	Passes       State = "pass"
)

// states are in the order of urgency.
var states = []State{Fails, Waived, Procedure, Unchecked, PassesInPart, Passes}

// checks returns the checks of a node by item of the guide.
func (s Subject) checks(now time.Time) map[string][]Check {
	byItem := map[string][]Check{}
	add := func(c Check, items ...string) {
		holdsInDoubt := c.State == Fails || c.State == Waived || c.State == Procedure
		if s.Doubt != "" && !holdsInDoubt {
			return
		}
		for _, item := range items {
			byItem[item] = append(byItem[item], c)
		}
	}
	if s.Report == nil {
		return byItem
	}
	rootIsBaked := s.Report.passes(rootVerity)
	for i := range s.Report.Controls {
		c := &s.Report.Controls[i]
		add(s.check(c, rootIsBaked), c.Guide...)
	}
	if !s.Report.existing() { // Such a host has controls for these.
		server := s.Report.Server(now)
		add(server.checkSupport(), upgradesItem)
		add(server.checkTemplates(s.Report.Profile.Server), templatesItem)
	}
	for item, evidence := range s.Report.evidenceBeyondHost() {
		if !slices.ContainsFunc(byItem[item], func(c Check) bool { return c.State == Procedure }) {
			add(Check{State: Procedure, Reason: evidenceIs + evidence}, item)
		}
	}
	return byItem
}

// rootVerity is the control which proves that a node's root is what the bake has checked.
const rootVerity = "root-verity"

func (d *Document) passes(id string) bool {
	return slices.ContainsFunc(d.Controls, func(c Control) bool { return c.ID == id && c.Outcome == control.Pass })
}

func (s Subject) check(c *Control, rootIsBaked bool) Check {
	is := func(state State, reason string) Check {
		return Check{Control: c.ID, Title: c.Title, State: state, Reason: reason}
	}
	switch {
	case c.Outcome == control.Fail:
		return is(Fails, c.firstFact())
	case c.Outcome == control.Waived && c.Waiver != nil:
		return is(Waived, c.firstFact()+"; "+c.Waiver.sentence(c.Outcome, s.Report.Started))
	case c.Outcome == control.Waived:
		return is(Waived, c.firstFact())
	case c.Outcome == control.Unknown:
		return is(Unchecked, cmp.Or(c.firstFact(), "the state could not be read"))
	case c.isProcedure():
		return is(Procedure, c.procedure())
	case s.Outage != "" && c.Stage == control.StageMember:
		return is(Unchecked, s.Outage)
	}
	gaps := c.gaps(rootIsBaked)
	if len(gaps) == 0 {
		return is(Passes, "")
	}
	result := is(Unchecked, strings.Join(gaps, "; "))
	if c.Outcome == control.Pass {
		result.State = PassesInPart
	}
	result.leftToActive = result.Reason == host.ErrStandby.Error()
	return result
}

// firstFact is the first observation that has decided the outcome.
func (c *Control) firstFact() string {
	i := slices.IndexFunc(c.Observations, func(o Observation) bool { return o.Outcome == c.Outcome })
	if i < 0 {
		return ""
	}
	return fact(&c.Observations[i])
}

// evidenceIs introduces the evidence in the text of a procedure.
const evidenceIs = "the evidence is "

func (c *Control) isProcedure() bool {
	checksHost := func(o Observation) bool { return !strings.HasPrefix(o.Resource, control.KindProcedure+":") }
	return len(c.Observations) > 0 && !slices.ContainsFunc(c.Observations, checksHost)
}

// procedure says what to do, and where to find the evidence.
func (c *Control) procedure() string {
	var reasons []string
	for _, o := range c.Observations {
		if o.Outcome == control.NotApplicable {
			reasons = append(reasons, o.Got)
		}
	}
	return strings.Join(reasons, "; ")
}

// gaps returns why facts were not read, for a control that has neither failed nor is unknown.
func (c *Control) gaps(rootIsBaked bool) []string {
	// A bake goes on after the failure of a should control, and of one with a waiver.
	provenByBake := rootIsBaked && c.Severity == control.Must && c.Waiver == nil
	var reasons []string
	for _, o := range c.Observations {
		reason := cmp.Or(o.Got, o.Want, o.Outcome.String())
		settled := o.Outcome == control.Pass || o.Moot || reason == resource.CheckedAtBake && provenByBake
		if reason == resource.CheckedAtBake {
			reason = "only the bake checks it, and this report does not prove that result"
		}
		if !settled && !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
		}
	}
	if len(c.Observations) == 0 && c.Outcome != control.Pass {
		return []string{c.Outcome.String()}
	}
	return reasons
}

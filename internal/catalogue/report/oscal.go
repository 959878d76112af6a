package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"

	oscal "github.com/defenseunicorns/go-oscal/src/types/oscal-1-1-3"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// oscalNS is the namespace of our property names; nothing has to be found there.
const oscalNS = homepage + "/ns/oscal"

// WriteOSCAL writes a report as OSCAL assessment results, for an auditor's tools. A fact is an observation,
// a control that was checked is a finding, and what is wrong with it a risk: open with its remediation, or an
// approved deviation with the waiver's end as its deadline. The same report always gives the same bytes.
func WriteOSCAL(w io.Writer, d *Document) error {
	if !oscalCanState(d.Started) {
		return fmt.Errorf("a time of the report is %s, which OSCAL cannot state", d.Started.UTC().Format(time.RFC3339))
	}
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", " ")
	return e.Encode(oscal.OscalModels{AssessmentResults: newAssessment(d).results()})
}

// oscalCanState reports whether a time is within the years that the standard's timestamps allow.
func oscalCanState(t time.Time) bool { return t.UTC().Year() >= 1970 && t.UTC().Year() <= 2899 }

// assessment converts a report into OSCAL's terms.
type assessment struct {
	d         *Document
	id        string // of the run: what every identifier in the file derives from
	collected time.Time
}

func newAssessment(d *Document) *assessment {
	started := oscalTime(d.Started)
	return &assessment{d, identifier("run", d.Host.name(), d.Baseline, d.Stage.String(), started.Format(time.RFC3339Nano)), started}
}

// uuid identifies a part of this run.
func (a *assessment) uuid(parts ...string) string {
	return identifier(append([]string{a.id}, parts...)...)
}

// tool, host and plan stay the same from run to run.
func (a *assessment) tool() string { return identifier("tool", a.d.Tool.Name, a.d.Tool.Version) }
func (a *assessment) host() string { return identifier("host", a.d.Host.name()) }
func (a *assessment) plan() string { return identifier("baseline", a.d.Baseline) }

func (a *assessment) results() *oscal.AssessmentResults {
	d := a.d
	return &oscal.AssessmentResults{
		UUID: a.id,
		Metadata: oscal.Metadata{
			Title:        markdown("Assessment of " + d.Host.name() + " at stage " + d.Stage.String()),
			LastModified: a.collected, Version: a.collected.Format(time.RFC3339Nano), OscalVersion: oscal.Version,
		},
		ImportAp: oscal.ImportAp{Href: "#" + a.plan()},
		Results:  []oscal.Result{a.result()},
		BackMatter: &oscal.BackMatter{Resources: &[]oscal.Resource{{
			UUID: a.plan(), Title: "Baseline",
			Description: "The file /usr/lib/strongroom/baseline.json on the host: all controls that are checked, with their values. It takes the place of an assessment plan.",
			Props:       props(property{"sha256", d.Baseline}),
		}}},
	}
}

func (a *assessment) result() oscal.Result {
	d := a.d
	end := oscalTime(d.Started.Add(time.Duration(d.Seconds * float64(time.Second))))
	r := oscal.Result{
		UUID: a.uuid("result"), Title: "Stage " + d.Stage.String(),
		Description: fmt.Sprintf("%s checked the effective state of the host against its baseline. Verdict: %s.", markdown(d.Tool.Name), d.Verdict),
		Start:       a.collected, End: &end,
		Props: props(d.facts()...),
		LocalDefinitions: &oscal.LocalDefinitions{
			Components: &[]oscal.SystemComponent{{
				UUID: a.tool(), Type: "software", Title: markdown(d.Tool.Name), Description: "The program that checked the host.",
				Props: props(property{"version", d.Tool.Version}), Status: oscal.SystemComponentStatus{State: "operational"},
			}},
			InventoryItems: &[]oscal.InventoryItem{{UUID: a.host(), Description: "The machine that was checked.", Props: props(d.facts()...)}},
		},
	}
	reviewed := oscal.AssessedControls{Description: "The controls that this run checked."}
	var controls []oscal.AssessedControlsSelectControlById
	var observations []oscal.Observation
	var findings []oscal.Finding
	var risks []oscal.Risk
	var open []string
	for i := range d.Controls {
		c := &d.Controls[i]
		if !assessed(c.Outcome) {
			open = append(open, "* "+c.ID+": "+markdown(skipReason(c, d.Started)))
			continue
		}
		controls = append(controls, oscal.AssessedControlsSelectControlById{ControlId: c.ID})
		observations = append(observations, a.observations(c)...)
		findings = append(findings, a.finding(c))
		if c.Outcome != control.Pass {
			risks = append(risks, a.risk(c))
		}
	}
	r.Observations, r.Findings, r.Risks = optional(observations), optional(findings), optional(risks)
	if reviewed.IncludeControls = optional(controls); controls == nil {
		reviewed.IncludeAll = &oscal.IncludeAll{} // a selection must select something; without findings it claims nothing
	}
	r.ReviewedControls.ControlSelections = []oscal.AssessedControls{reviewed}
	if open != nil {
		r.Remarks = "Controls without a finding, which are not to be read as satisfied:\n\n" + strings.Join(open, "\n")
	}
	return r
}

// assessed reports whether a control or a fact with this outcome was checked.
func assessed(o control.Outcome) bool { return o != control.Pending && o != control.NotApplicable }

// optional leaves out an empty list, which the standard does not allow.
func optional[T any](list []T) *[]T {
	if len(list) == 0 {
		return nil
	}
	return &list
}

func (a *assessment) observation(c *Control, i int) string {
	return a.uuid("observation", c.ID, strconv.Itoa(i))
}

// related refers to the observations of a control.
func (a *assessment) related(c *Control) *[]oscal.RelatedObservation {
	var list []oscal.RelatedObservation
	for i := range c.Observations {
		if assessed(c.Observations[i].Outcome) {
			list = append(list, oscal.RelatedObservation{ObservationUuid: a.observation(c, i)})
		}
	}
	return optional(list)
}

func (a *assessment) observations(c *Control) []oscal.Observation {
	var list []oscal.Observation
	for i := range c.Observations {
		f := &c.Observations[i]
		if !assessed(f.Outcome) {
			continue
		}
		list = append(list, oscal.Observation{
			UUID: a.observation(c, i), Title: markdown(c.ID + ": " + f.Resource), Description: markdown(fact(f)),
			Props:   props(property{"outcome", f.Outcome.String()}, property{"layer", string(f.Layer)}, property{"resource", f.Resource}),
			Methods: []string{"TEST"}, Types: &[]string{"control-objective"},
			Origins:  &[]oscal.Origin{{Actors: []oscal.OriginActor{{Type: "tool", ActorUuid: a.tool()}}}},
			Subjects: &[]oscal.SubjectReference{{SubjectUuid: a.host(), Type: "inventory-item"}},
			RelevantEvidence: &[]oscal.RelevantEvidence{{
				Description: "The value that was read, and the one that the baseline expects.",
				Props:       props(property{"source", f.Source}, property{"want", f.Want}, property{"got", f.Got}, property{"error", f.Error}),
			}},
			Collected: a.collected,
		})
	}
	return list
}

func (a *assessment) finding(c *Control) oscal.Finding {
	f := oscal.Finding{
		UUID: a.uuid("finding", c.ID), Title: markdown(c.Title), Description: markdown(message(c)),
		Props: props(append(append(each("guide-item", c.Guide), each("reference", c.Refs)...),
			property{"outcome", c.Outcome.String()}, property{"severity", string(c.Severity)}, property{"family", c.Family})...),
		Target:              oscal.FindingTarget{Type: "objective-id", TargetId: c.ID, Status: oscal.ObjectiveStatus{State: "satisfied", Reason: "pass"}},
		RelatedObservations: a.related(c),
	}
	if c.Outcome == control.Pass {
		f.Description = f.Title
		return f
	}
	f.RelatedRisks = &[]oscal.AssociatedRisk{{RiskUuid: a.uuid("risk", c.ID)}}
	f.Target.Status = oscal.ObjectiveStatus{State: "not-satisfied", Reason: "fail"}
	switch {
	case c.Outcome == control.Unknown:
		f.Target.Status.Reason = "other"
		f.Target.Status.Remarks = "The fact could not be read, which never counts as satisfied."
	case c.Waiver != nil:
		f.Target.Status.Remarks = markdown(c.Waiver.sentence(c.Outcome, a.d.Started))
	}
	return f
}

func (a *assessment) risk(c *Control) oscal.Risk {
	details := []property{{"severity", string(c.Severity)}}
	if c.Waiver != nil {
		details = append(details, property{"waiver-owner", c.Waiver.Owner}, property{"waiver-reason", c.Waiver.Reason})
		if !oscalCanState(c.Waiver.Expires) { // such as 9999-12-31: the risk has no deadline
			details = append(details, property{"waiver-expires", c.Waiver.Expires.UTC().Format(time.RFC3339)})
		}
	}
	risk := oscal.Risk{
		UUID: a.uuid("risk", c.ID), Title: markdown(c.Title), Description: markdown(message(c)), Statement: paragraphs(cmp.Or(c.Rationale, c.Title)),
		Props: props(details...), Status: "open", RelatedObservations: a.related(c),
	}
	if c.Fix != "" {
		risk.Remediations = &[]oscal.Response{{UUID: a.uuid("remedy", c.ID), Lifecycle: "recommendation", Title: "Remediation", Description: paragraphs(c.Fix)}}
	}
	if c.Outcome == control.Waived {
		risk.Status = "deviation-approved"
		if c.Waiver != nil && oscalCanState(c.Waiver.Expires) {
			deadline := oscalTime(c.Waiver.Expires)
			risk.Deadline = &deadline
		}
	}
	return risk
}

func each(name string, values []string) []property {
	var list []property
	for _, v := range values {
		list = append(list, property{name, v})
	}
	return list
}

// props follows the standard: a name is a token, and a value is not empty.
func props(list ...property) *[]oscal.Property {
	var out []oscal.Property
	for _, p := range list {
		if value := strings.TrimSpace(page.Printable(p.value)); value != "" {
			out = append(out, oscal.Property{Name: token(p.name), Ns: oscalNS, Value: value})
		}
	}
	return optional(out)
}

// token replaces what may not stand in a name.
func token(s string) string {
	s = strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsNumber(r) || strings.ContainsRune("._-", r) {
			return r
		}
		return '_'
	}, s)
	if s == "" || !unicode.IsLetter([]rune(s)[0]) {
		s = "_" + s
	}
	return s
}

// oscalTime gives a moment in UTC, in whole milliseconds.
func oscalTime(t time.Time) time.Time { return t.UTC().Truncate(time.Millisecond) }

// markdown escapes text of the host where the standard expects Markdown, in which it could be a link or HTML.
func markdown(s string) string {
	return page.Paragraph(markdownEscaper.Replace(page.Printable(s)))
}

// paragraphs is markdown for a text whose lines must stay apart, such as commands.
func paragraphs(s string) string {
	var list []string
	for line := range strings.SplitSeq(s, "\n") {
		if line = markdown(line); line != "" {
			list = append(list, line)
		}
	}
	return strings.Join(list, "\n\n")
}

// Beyond CommonMark, OSCAL has ~subscripts~, ^superscripts^, "quotations" and {{ insertions }}.
var markdownEscaper = strings.NewReplacer(`\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "[", `\[`, "]", `\]`, "<", `\<`, ">", `\>`, "&", `\&`, "#", `\#`, "|", `\|`, "~", `\~`, "!", `\!`,
	"^", `\^`, `"`, `\"`, "{", `\{`, "}", `\}`)

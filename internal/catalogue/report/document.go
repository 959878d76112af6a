// Package report writes the result of a check for people (text, HTML), for programs (JSON), for build
// servers (JUnit, SARIF), for auditors (HTML, OSCAL) and for monitoring (Prometheus).
package report

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
)

// Schema names the JSON format. Fields may be added under the same number.
const Schema = "strongroom.report/v1"

// Document is the JSON form of a report; docs/schema/report-v1.json describes it.
type Document struct {
	Schema   string          `json:"schema"`
	Tool     Tool            `json:"tool"`
	Baseline string          `json:"baseline"` // SHA-256 of the baseline, hex
	Profile  control.Profile `json:"profile"`
	Host     Host            `json:"host"`
	Join     *Join           `json:"join,omitempty"` // only in reports that a running agent serves, for a node that is to join
	Node     Node            `json:"node,omitzero"`  // only in reports that a running agent serves
	Stage    control.Stage   `json:"stage"`
	Verdict  check.Verdict   `json:"verdict"`
	Started  time.Time       `json:"started"` // UTC
	Seconds  float64         `json:"seconds"` // the run's wall time
	Summary  map[string]int  `json:"summary"` // outcome → number of controls
	Source   GuideSource     `json:"guide_source"`
	Guide    []GuideItem     `json:"guide"` // in the guide's order
	Controls []Control       `json:"controls"`
}

// Tool is the program that made the report.
type Tool struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}

// Host is the machine that was checked.
type Host struct {
	Hostname     string `json:"hostname,omitempty"`
	MachineID    string `json:"machine_id,omitempty"`
	NodeID       string `json:"node_id,omitempty"`
	ImageID      string `json:"image_id,omitempty"`
	ImageVersion string `json:"image_version,omitempty"`
	RootHash     string `json:"root_hash,omitempty"`
	Kernel       string `json:"kernel,omitempty"`
	// Platform is "metal", "vm" or "container"; Virtualization is systemd's identifier, as systemd-detect-virt prints it:
	// "kvm", "amazon", "docker"; empty on metal.
	Platform       string `json:"platform,omitempty"`
	Virtualization string `json:"virtualization,omitempty"`
}

// Node is what the agent knows about its node when the report is requested.
type Node struct {
	Cluster       string `json:"cluster,omitempty"`
	Config        string `json:"config_sha256,omitempty"`  // digest of the node.hcl that the node has booted with
	ServerVersion string `json:"server_version,omitempty"` // as the running server reports it
}

// Join is the state of the node's join when the report was requested. It is not part of the verdict, which is about the host.
type Join struct {
	State  string    `json:"state"` // as hostcheck_join_state: "ready"
	Since  time.Time `json:"since"` // UTC
	Reason string    `json:"reason,omitempty"`
	Hint   string    `json:"hint,omitempty"`
	// Obstacles are what would fail or be lost if this node became the active node.
	Obstacles []Obstacle `json:"obstacles,omitempty"`
	// Unchecked are the kinds of obstacles for which the agent's token could not read the evidence.
	Unchecked []string `json:"unchecked,omitempty"`
	// SealChange is "pending" or "done" while the seal is being changed.
	SealChange string `json:"seal_change,omitempty"`
}

// The values of [Join.SealChange].
const (
	SealChangePending = "pending" // the active node has not changed the seal yet
	SealChangeDone    = "done"    // node.hcl still contains the disabled seal
)

// Obstacle is something that the cluster needs of its active node, and that this node lacks.
type Obstacle struct {
	Kind   string `json:"kind"` // "audit", "plugins" or "leases"
	Reason string `json:"reason"`
	Hint   string `json:"hint"`
}

// GuideSource is the hardening guide.
type GuideSource struct {
	Name     string `json:"name,omitempty"`
	Revision string `json:"revision,omitempty"` // date of the last change: "2026-06-25"
	URL      string `json:"url,omitempty"`
}

// GuideItem is the result for one item of the hardening guide.
type GuideItem struct {
	Item     string             `json:"item"` // "B4"
	Title    string             `json:"title"`
	Level    control.GuideLevel `json:"level"`
	Asks     string             `json:"asks"`             // the requirement, in one sentence
	Result   Result             `json:"result,omitempty"` // for programs; see [Document.Assess]
	Outcome  control.Outcome    `json:"outcome"`          // the worst of the controls that were checked; a pass does not prove the item
	Controls []string           `json:"controls"`         // ids of the controls that cover it
	Reason   string             `json:"reason,omitempty"` // of an item that cannot be verified on a host
}

// Control is the result for one control.
type Control struct {
	ID           string           `json:"id"`
	Title        string           `json:"title"`
	Family       string           `json:"family"`
	Severity     control.Severity `json:"severity"`
	Stage        control.Stage    `json:"stage"` // the first at which its effective state is checked
	Outcome      control.Outcome  `json:"outcome"`
	Guide        []string         `json:"guide"` // items of the hardening guide: "B4"
	Refs         []string         `json:"refs"`  // of other catalogues: "CIS 1.5"
	Rationale    string           `json:"rationale,omitempty"`
	Fix          string           `json:"fix,omitempty"`
	Waiver       *Waiver          `json:"waiver,omitempty"`
	Observations []Observation    `json:"observations"`
}

// Failed reports whether the control failed or is unknown.
func (c *Control) Failed() bool {
	return c.Outcome == control.Fail || c.Outcome == control.Unknown
}

// Waiver accepts the failure of a control until a date.
type Waiver struct {
	Reason  string    `json:"reason"`
	Owner   string    `json:"owner"`
	Expires time.Time `json:"expires"` // UTC; from then on the control fails again
}

// Observation is one fact that was checked.
type Observation struct {
	Resource string          `json:"resource"` // kind:name
	Layer    control.Layer   `json:"layer"`
	Outcome  control.Outcome `json:"outcome"`
	Want     string          `json:"want,omitempty"`
	Got      string          `json:"got,omitempty"`
	Source   string          `json:"source"`
	Error    string          `json:"error,omitempty"`
	Fix      string          `json:"fix,omitempty"`  // what mends this finding: commands, or lines of a file
	Moot     bool            `json:"moot,omitempty"` // not applicable, because there is nothing to check
}

// Verdicts are the possible values of Document.Verdict.
var Verdicts = []check.Verdict{check.Pass, check.Fail, check.Unknown}

// New gives the JSON form of a check's result.
func New(r *check.Report, version string) *Document {
	d := &Document{
		Schema: Schema, Tool: Tool{"hostcheck", version}, Baseline: r.Baseline, Profile: r.Profile,
		Host:  Host(r.Identity),
		Stage: r.Stage, Verdict: r.Verdict, Started: r.Started, Seconds: r.Duration.Seconds(), Summary: map[string]int{},
		// Empty lists for programs, never null.
		Guide: make([]GuideItem, 0, len(r.Guide)), Controls: make([]Control, 0, len(r.Controls)),
	}
	d.Source = GuideSource{r.GuideSource.Name, r.GuideSource.Revision, r.GuideSource.URL}
	for _, g := range r.Guide {
		d.Guide = append(d.Guide, GuideItem{
			Item: g.Item.ID, Title: g.Item.Title, Level: g.Item.Level, Asks: g.Item.Asks,
			Outcome: g.Outcome, Controls: append([]string{}, g.Controls...), Reason: g.Reason,
		})
	}
	for _, c := range r.Controls {
		d.Summary[c.Outcome.String()]++
		j := Control{
			ID: c.Control.ID, Title: c.Control.Title, Family: c.Control.Family, Severity: c.Control.Severity,
			Stage: c.Control.Stage, Outcome: c.Outcome,
			Guide: append([]string{}, c.Control.Guide...), Refs: append([]string{}, c.Control.Refs...),
			Rationale: strings.TrimSpace(c.Control.Rationale), Fix: cmp.Or(strings.TrimSpace(c.Control.Fix), fixes(c.Observations)),
			Observations: make([]Observation, 0, len(c.Observations)),
		}
		if w := c.Waiver; w != nil {
			j.Waiver = &Waiver{w.Reason, w.Owner, w.Expires}
		}
		for _, o := range c.Observations {
			jo := Observation{Resource: o.Resource.String(), Layer: o.Layer, Outcome: o.Outcome, Want: o.Want, Got: o.Got, Source: o.Source, Fix: o.Fix, Moot: o.Moot}
			if o.Err != nil {
				jo.Error = hints.Render(o.Err)
			}
			j.Observations = append(j.Observations, jo)
		}
		d.Controls = append(d.Controls, j)
	}
	return d.withResults()
}

// withResults returns a copy whose items state their results.
func (d *Document) withResults() *Document {
	rated := *d
	rated.Guide = slices.Clone(d.Guide)
	for i, item := range d.Assess() {
		rated.Guide[i].Result = item.Result
	}
	return &rated
}

// fixes joins what mends the findings of a control, each once.
func fixes(found []control.Observation) string {
	var out []string
	for _, o := range found {
		if o.Fix != "" && !slices.Contains(out, o.Fix) {
			out = append(out, o.Fix)
		}
	}
	return strings.Join(out, "\n")
}

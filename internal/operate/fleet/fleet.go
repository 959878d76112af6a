// Package fleet collects the state of many nodes, from Prometheus or from saved reports,
// and writes it as HTML or JSON.
package fleet

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
)

// Fleet is the state of many nodes at one moment, with their drift before.
type Fleet struct {
	Source string        `json:"source"` // "Prometheus at https://prometheus.example"
	Since  time.Time     `json:"since"`  // start of the history, UTC
	At     time.Time     `json:"at"`     // end of the history, and time of the nodes' state, UTC
	Step   time.Duration `json:"-"`      // resolution of the history
	Nodes  []Node        `json:"nodes"`
	// Controls are those of all nodes' baselines. One that is not in the local catalogue has only its ID.
	Controls []Control `json:"controls"`
	Spans    []Span    `json:"spans,omitzero"`   // times of drift
	Brief    []Brief   `json:"brief,omitzero"`   // drift shorter than Step
	Skipped  []string  `json:"skipped,omitzero"` // files of the directory that are not reports
	// Audit exists only for the cluster of a directory.
	Audit *Audit `json:"audit,omitzero"`
	// Coverage says which part of the history the source knows.
	Coverage string `json:"coverage,omitzero"`
}

// Brief is drift that was too short to be sampled.
type Brief struct {
	Node    string `json:"node"`
	Control string `json:"control"`
	Times   int    `json:"times"`
}

// Control is a control of the nodes' baselines.
type Control struct {
	ID       string           `json:"id"`
	Title    string           `json:"title,omitzero"`
	Severity control.Severity `json:"severity,omitzero"` // empty: unknown
}

// Verdicts of a node. Silent means that its agent cannot be reached.
const (
	Pass    = "pass"
	Fail    = "fail"
	Unknown = "unknown"
	Silent  = "silent"
)

// Node is a node of the fleet.
type Node struct {
	Name         string         `json:"name"`             // Raft node id, or another name if that is unknown
	ID           string         `json:"node_id,omitzero"` // only from reports
	Cluster      string         `json:"cluster"`
	Verdict      string         `json:"verdict"`
	Stage        string         `json:"stage,omitzero"`
	Join         string         `json:"join,omitzero"` // state of its join; empty: no join block
	Image        string         `json:"image,omitzero"`
	ImageVersion string         `json:"image_version,omitzero"`
	RootHash     string         `json:"root_hash,omitzero"`
	Baseline     string         `json:"baseline,omitzero"`
	Verified     time.Time      `json:"verified,omitzero"`
	GateClosed   bool           `json:"gate_closed"`
	Problem      string         `json:"problem,omitzero"` // why the report cannot be read
	Container    bool           `json:"container,omitzero"`
	Server       *report.Server `json:"server,omitzero"`       // only from reports
	State        string         `json:"server_state,omitzero"` // only for the cluster of a directory
	// Outcomes are by control id. Controls that pass on every node may be missing.
	Outcomes map[string]control.Outcome `json:"outcomes,omitzero"`
}

// NotReports lists the skipped files in one sentence. It is empty if there are none.
func (f *Fleet) NotReports() string {
	const listed = 10
	names, more := f.Skipped, ""
	if len(names) > listed {
		more = fmt.Sprintf(" and %d more", len(names)-listed)
		names = names[:listed]
	}
	if len(names) == 0 {
		return ""
	}
	return page.Printable("skipped, not reports: " + strings.Join(names, ", ") + more)
}

// isDrift reports whether an outcome is drift: failed or unknown, and not waived.
func isDrift(o control.Outcome) bool { return o == control.Fail || o == control.Unknown }

// needsAttention reports whether an outcome is failed or unknown, or waived.
func needsAttention(o control.Outcome) bool {
	return isDrift(o) || o == control.Waived
}

// Span is a time in which a control failed or was unknown on a node, or in which the node's agent was down (then Control is empty).
type Span struct {
	Node    string          `json:"node"`
	Control string          `json:"control,omitzero"`
	Outcome control.Outcome `json:"outcome"`
	From    time.Time       `json:"from"`
	To      time.Time       `json:"to"` // To is Fleet.At if it lasts
}

// rank sorts verdicts by urgency. It is -1 for an unknown one.
func rank(verdict string) int {
	return slices.Index([]string{Fail, Unknown, Silent, Pass}, verdict)
}

// Filter removes the nodes of all other clusters.
func (f *Fleet) Filter(cluster string) {
	stays := map[string]bool{}
	f.Nodes = slices.DeleteFunc(f.Nodes, func(n Node) bool {
		stays[n.Name] = n.Cluster == cluster
		return !stays[n.Name]
	})
	f.Spans = slices.DeleteFunc(f.Spans, func(s Span) bool { return !stays[s.Node] })
	f.Brief = slices.DeleteFunc(f.Brief, func(b Brief) bool { return !stays[b.Node] })
}

// sort sorts the nodes by urgency, then by name, so that the result is deterministic.
func (f *Fleet) sort() {
	weight := func(n *Node) (failed int) {
		for _, o := range n.Outcomes {
			if isDrift(o) {
				failed++
			}
		}
		return failed
	}
	slices.SortFunc(f.Nodes, func(a, b Node) int {
		return cmp.Or(cmp.Compare(rank(a.Verdict), rank(b.Verdict)), cmp.Compare(weight(&b), weight(&a)), cmp.Compare(a.Cluster, b.Cluster), natural(a.Name, b.Name))
	})
	slices.SortFunc(f.Controls, func(a, b Control) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortFunc(f.Spans, func(a, b Span) int {
		return cmp.Or(a.From.Compare(b.From), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Control, b.Control))
	})
	slices.SortFunc(f.Brief, func(a, b Brief) int { return cmp.Or(natural(a.Node, b.Node), cmp.Compare(a.Control, b.Control)) })
}

// natural compares names with the numbers in them as numbers: node-9 before node-10.
func natural(a, b string) int {
	for a != "" && b != "" {
		x, restA := chunk(a)
		y, restB := chunk(b)
		if digit(x[0]) && digit(y[0]) {
			long, other := strings.TrimLeft(x, "0"), strings.TrimLeft(y, "0")
			if c := cmp.Or(cmp.Compare(len(long), len(other)), cmp.Compare(long, other)); c != 0 {
				return c
			}
		} else if c := cmp.Compare(x, y); c != 0 {
			return c
		}
		a, b = restA, restB
	}
	return cmp.Compare(len(a), len(b))
}

// chunk splits off the leading digits, or the leading characters that are not digits.
func chunk(s string) (head, rest string) {
	i := 1
	for i < len(s) && digit(s[i]) == digit(s[0]) {
		i++
	}
	return s[:i], s[i:]
}

func digit(c byte) bool { return c >= '0' && c <= '9' }

// describe adds title and severity of the known controls.
func (f *Fleet) describe(known map[string]Control) {
	for i, c := range f.Controls {
		if k, ok := known[c.ID]; ok && c.Title == "" {
			f.Controls[i] = k
		}
	}
}

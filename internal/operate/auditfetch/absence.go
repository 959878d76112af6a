package auditfetch

import (
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/audittrail"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Absence is a period in which a machine may have written entries that it has not handed out. No gap between pieces shows it.
type Absence struct {
	Node string `json:"node"` // its name or its address
	// Reason continues a sentence that begins with the node.
	Reason string    `json:"reason"`
	After  time.Time `json:"after,omitzero"` // zero: nothing is known of the machine's entries
	Until  time.Time `json:"until,omitzero"` // zero: it lasts
	// Streams are those that are known to be the machine's.
	Streams []string `json:"-"`
}

// Unasked returns the absence of a node that does not answer.
func Unasked(node string, err error) Absence {
	return Absence{Node: node, Reason: "cannot be asked (" + operator.ErrorOf(err).Message + ")"}
}

// AbsenceOf returns why a node cannot hand out its latest entries, if its answer shows that.
func AbsenceOf(o nodeclient.Outcome[operator.NodeStatus]) (_ Absence, isAbsent bool) {
	status := o.Result
	a := Absence{Node: o.Node.Address}
	switch {
	case o.Err != nil:
		return Unasked(a.Node, o.Err), true
	case !hasOutbox(status) && status.Server.State == operator.ServerUninitialized && !status.IsLocked():
		return Absence{}, false
	case !hasOutbox(status) || !status.Audit.Sealing:
		a.Reason = "hands out no audit log, because " + WhyNone(status)
	case status.Audit.Error != "":
		a.Reason = cannotSeal(status.Audit.Error)
	case status.Audit.At.IsZero():
		a.Reason = cannotSeal("hostcheck-audit has not started")
	default:
		return Absence{}, false
	}
	if hasOutbox(status) {
		a.Add(status.Audit.Heads...)
	}
	return a, true
}

func cannotSeal(why string) string { return "cannot seal its entries (" + why + ")" }

// Add notes pieces of the machine. A node seals all its streams together, so the latest piece counts.
func (a *Absence) Add(heads ...audittrail.Piece) {
	for _, head := range heads {
		a.Streams = append(slices.Clip(a.Streams), head.Stream)
		a.BeginAfter(head.Last)
	}
}

// BeginAfter notes that the machine's entries up to a time are in pieces.
func (a *Absence) BeginAfter(at time.Time) {
	if at.After(a.After) {
		a.After = at
	}
}

// Narrowed lets the absence begin after the machine's pieces among some heads. A stream that is not among the attributed ones
// counts by its node's name, which a successor or a copy may have too. nameOf returns the name for an address or an id.
func (a Absence) Narrowed(heads, attributed []audittrail.Piece, nameOf func(string) string) Absence {
	a.Node = nameOf(a.Node)
	for _, head := range heads {
		isAttributed := slices.ContainsFunc(attributed, func(p audittrail.Piece) bool { return p.Stream == head.Stream })
		hasItsLineage := func(p audittrail.Piece) bool { return p.Lineage == head.Lineage }
		mayBeOfCopy := len(attributed) > 0 && !slices.ContainsFunc(attributed, hasItsLineage)
		isOfItsTime := a.Until.IsZero() || head.Last.Before(a.Until)
		countsByName := !isAttributed && !mayBeOfCopy && isOfItsTime && nameOf(head.Node) == a.Node
		if slices.Contains(a.Streams, head.Stream) || countsByName {
			a.BeginAfter(head.Last)
		}
	}
	return a
}

// Overlaps reports whether the absence can hide entries of a period, whose end is excluded. A zero time leaves that end open.
func (a Absence) Overlaps(since, until time.Time) bool {
	endsBefore := !a.Until.IsZero() && !since.Before(a.Until)
	beginsLater := !until.IsZero() && !a.After.Before(until)
	return !endsBefore && !beginsLater
}

// Entries names the entries that may be missing, after "its" or "the".
func (a Absence) Entries() string {
	text := "entries"
	if !a.After.IsZero() {
		text += " after " + a.After.UTC().Format(time.RFC3339)
	}
	if !a.Until.IsZero() {
		text += " until " + a.Until.UTC().Format(time.RFC3339)
	}
	return text
}

// String describes the absence in a sentence without a full stop.
func (a Absence) String() string {
	return fmt.Sprintf("%s %s, so its %s may be missing", a.Node, a.Reason, a.Entries())
}

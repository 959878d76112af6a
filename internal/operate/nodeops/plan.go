package nodeops

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/keyshares"
	"github.com/strongroom/strongroom/internal/cluster/leftout"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// Request is what an admin asks of a recovery.
type Request struct {
	// Keep is the address of the node whose log the cluster goes on with; empty: as recommended. By naming it, the admin
	// gives up what only other nodes have stored.
	Keep   string
	Only   []string        // the addresses of the nodes that may be changed; empty: all
	Action messages.Action // SetPeers, RecoveryMode or Undo
	Copy   string          // for Undo, the name of the copy; empty: the newest one
	NoCopy bool

	// Recoveries and Shares are what the admin's computer knows, beyond the nodes that answer.
	Recoveries leftout.Record
	Shares     []keyshares.Envelope
}

// Plan is a recovery, in the order of its steps.
type Plan struct {
	Request
	Hold    []Member // their servers are stopped first
	Recover []Member // they get the action, with the peers
	Peers   []raftdata.Peer
	Release []Member // they are members, and their servers are started when the cluster has an active node
	Reset   []Member // they are reset after that
	// Missing are the members that are left out, and do not answer or have no usable data.
	Missing []raftdata.Peer
	// Warnings are sentences that the admin must read before the confirmation.
	Warnings []string

	irreplaceable []Member // they have writes that the cluster goes on without
}

// NewPlan plans a recovery from a survey of all known nodes with [SurveyParameters.Raft].
func NewPlan(members []Member, request Request) (Plan, error) {
	members = withoutForeign(members, request)
	answered, err := oneCluster(members)
	if err != nil {
		return Plan{}, err
	}
	if err := distinctIDs(answered); err != nil {
		return Plan{}, err
	}
	p := Plan{Request: request}
	witness, hasActiveNode := first(answered, seesActiveNode)
	switch {
	case request.Action == messages.Undo:
		err = p.undo(answered)
	case hasActiveNode:
		err = p.finish(answered, witness)
	default:
		err = p.rebuild(members, answered)
	}
	if err != nil {
		return Plan{}, err
	}
	if err := p.checkSelection(); err != nil {
		return Plan{}, err
	}
	if err := p.checkCopies(); err != nil {
		return Plan{}, err
	}
	return p, nil
}

func seesActiveNode(m Member) bool { return m.Result.Leader != "" }

// distinctIDs refuses two machines with one node id, such as a clone. A plan could not tell them apart.
func distinctIDs(answered []Member) error {
	for i, m := range answered {
		twin, found := first(answered[:i], isNode(m.Result.NodeID))
		if found && m.Result.NodeID != "" {
			return hints.With(fmt.Errorf("%s and %s have the same node id", twin.Node.Address, m.Node.Address),
				"switch off the machine that is a copy of the other")
		}
	}
	return nil
}

func (r Request) selects(m Member) bool {
	return len(r.Only) == 0 || m.Node.Address == r.Keep || slices.Contains(r.Only, m.Node.Address)
}

// withoutForeign leaves out the nodes that the admin has not selected, and whose cluster has another name than that of
// any selected node. An old address of the context may lead to one.
func withoutForeign(members []Member, request Request) []Member {
	var names []string
	for _, m := range members {
		if request.selects(m) && m.Result.Cluster != "" {
			names = append(names, m.Result.Cluster)
		}
	}
	return where(members, func(m Member) bool {
		isForeign := len(names) > 0 && m.Result.Cluster != "" && !slices.Contains(names, m.Result.Cluster)
		return !isForeign
	})
}

// checkSelection refuses a plan that changes a node which the admin has not selected.
func (p *Plan) checkSelection() error {
	for _, m := range slices.Concat(p.Hold, p.Recover, p.Release, p.Reset) {
		if !p.selects(m) {
			return hints.With(fmt.Errorf("the recovery must also change %s, which is not selected", m.Node.Address),
				"name that node too, or leave out --node")
		}
	}
	return nil
}

// checkCopies refuses a plan in which a node has no room for its copy.
func (p *Plan) checkCopies() error {
	if p.NoCopy {
		p.warn("No copy of the Raft data is kept, unless a step says that the data is set aside.")
		return nil
	}
	for _, m := range slices.Concat(p.Recover, p.Reset) {
		reason, hint := m.Result.Raft.NoRoom, m.Result.Raft.NoRoomHint
		if p.Action == messages.Undo {
			hint = "enlarge the disk, or pass --no-copy, which destroys the node's present data"
		}
		if reason != "" && !m.Result.Resetting {
			return hints.With(fmt.Errorf("%s: %s", m.Node.Address, page.PrintableLines(reason)), page.Printable(hint))
		}
	}
	return nil
}

// setsAside reports whether a node keeps its data as a copy when it is reset. That needs no room, so writes that exist
// nowhere else are kept even with NoCopy.
func (p Plan) setsAside(m Member) bool {
	isIrreplaceable := slices.ContainsFunc(p.irreplaceable, isAt(m.Node.Address))
	return !p.NoCopy || isIrreplaceable
}

// giveUp refuses to go on without what only one node has stored, unless the admin has chosen the node to keep.
func (p *Plan) giveUp(m Member, lost surplus, hint string) error {
	if p.Keep == "" {
		return hints.With(fmt.Errorf("%s %s", m.Node.Address, lost.because), hint)
	}
	p.warn("%s %s. The cluster goes on without these writes.", m.Node.Address, lost.because)
	p.irreplaceable = append(p.irreplaceable, m)
	return nil
}

// undo plans the return of one node to a copy.
func (p *Plan) undo(answered []Member) error {
	m, found := first(answered, isAt(p.Keep))
	if !found {
		return fmt.Errorf("%s does not answer", p.Keep)
	}
	if seesActiveNode(m) {
		return needless(m)
	}
	p.Recover = []Member{m}
	chosen, err := m.Result.Raft.CopyFor(p.Copy)
	switch {
	case err != nil && m.Result.Problem == "":
		return fmt.Errorf("%s: %w", m.Node.Address, err)
	case err != nil || chosen.Last.Index == 0:
		p.warn("The node goes on without everything that was written to it since the copy was taken.")
	case chosen.Last != m.Result.Raft.Last:
		p.warn("The node goes on without at least %d log entries that were written since the copy %s was taken.",
			beyond(m.Result.Raft.Last, chosen.Last.Index), chosen.Name)
	}
	for _, other := range m.Result.Raft.Copies {
		if other.Name != chosen.Name {
			p.warn("The node also has a copy that ends at index %d. Choose it with --copy %s.", other.Last.Index, other.Name)
		}
	}
	return nil
}

func (p *Plan) warn(format string, args ...any) {
	p.Warnings = append(p.Warnings, fmt.Sprintf(format, args...))
}

// Steps describes the plan in sentences.
func (p Plan) Steps() []string {
	var out []string
	add := func(members []Member, format string) {
		var names []string
		for _, m := range members {
			names = append(names, m.Node.Address)
		}
		slices.Sort(names)
		if len(names) > 0 {
			out = append(out, fmt.Sprintf(format, strings.Join(names, ", ")))
		}
	}
	add(p.Hold, "Stop the server on %s, and keep it down.")
	switch {
	case p.Action == messages.Undo:
		add(p.Recover, "Replace the Raft data on %s by its copy, and start the server.")
	case p.Action == messages.RecoveryMode:
		add(p.Recover, "Make %s the only member, and start its server in recovery mode.")
	case len(p.Peers) == 1:
		add(p.Recover, "Make %s the only member, and start its server.")
	case len(p.Release) == 0:
		add(p.Recover, "Make %s the members, at their present addresses, and start their servers.")
	default:
		add(slices.Concat(p.Recover, p.Release), "Make %s the members, at their present addresses, and start their servers.")
		add(p.Recover, "Begin with %s, so that the most recent log wins the election.")
	}
	for _, peer := range p.Missing {
		out = append(out, fmt.Sprintf("Leave out the missing member %s, which was at %s.", peer.ID, peer.Address))
	}
	add(p.Release, "When the cluster has an active node, start the server on %s.")
	destroys := func(m Member) bool { return !p.setsAside(m) }
	add(where(p.Reset, p.setsAside), "When the cluster has an active node, set the data on %s aside, which then joins with a new node id.")
	add(where(p.Reset, destroys), "When the cluster has an active node, destroy the data on %s, which then joins with a new node id.")
	return out
}

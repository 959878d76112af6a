package nodeops

import (
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// Survivors returns the nodes that a cluster can be recovered from, the one with the most recent log first.
func Survivors(members []Member) []Member {
	survivors := where(members, func(m Member) bool { return usable(m) && m.Result.Raft.Lists(m.Result.NodeID) })
	slices.SortStableFunc(survivors, func(a, b Member) int {
		if order := b.Result.Raft.Last.Compare(a.Result.Raft.Last); order != 0 {
			return order
		}
		// Of two equal logs, the one that an earlier run has chosen comes first.
		switch {
		case a.Result.Raft.Pending == b.Result.Raft.Pending:
			return 0
		case a.Result.Raft.Pending:
			return -1
		}
		return 1
	})
	return survivors
}

// usable reports whether a server can be started with the node's data.
func usable(m Member) bool {
	s := m.Result
	readable := m.Err == nil && s.Problem == ""
	configured := s.Address != ""
	return readable && configured && hasData(m) && !s.Raft.Removed
}

// hasData reports whether a node has, or may have, a log that no reset has begun to destroy.
func hasData(m Member) bool {
	s := m.Result
	return !s.Resetting && (s.Problem != "" || s.Raft.Last.Index > 0)
}

// rebuild plans a cluster from the survivors, while none has an active node.
func (p *Plan) rebuild(members, answered []Member) error {
	survivors := Survivors(answered)
	kept, err := p.choose(answered, survivors)
	if err != nil {
		return err
	}
	kept = withRecordsOfMembers(kept, answered)

	// A quorum of the members has every write that was acknowledged, so the other nodes need not be known.
	haveQuorum := kept.Result.Raft.Quorum(func(id string) bool { return slices.ContainsFunc(survivors, isNode(id)) })
	keepsAll := haveQuorum && p.Keep == "" && p.Action == messages.SetPeers
	losesWrites := false
	for _, m := range where(answered, hasData) {
		lost := surplusOf(m, kept)
		if m.Node == kept.Node || !lost.any() || lost.unknown && keepsAll {
			continue
		}
		if err := p.giveUp(m, lost, "make that node usable, or choose the node to go on with by --keep NODE"); err != nil {
			return err
		}
		losesWrites = true
	}

	if keepsAll {
		err = p.keepAll(kept, survivors)
	} else {
		p.keepOne(kept, answered)
		p.warnOfMissedRekey(kept, answered)
	}
	if err != nil {
		return err
	}
	if err := p.checkMissing(members, answered, keepsAll); err != nil {
		return err
	}
	p.leaveOut(answered, p.Action == messages.SetPeers && !losesWrites)
	for _, m := range where(p.Reset, hasData) {
		p.warnOfUnrecorded(m, kept)
	}
	return nil
}

// choose returns the node whose log the cluster goes on with.
func (p *Plan) choose(answered, survivors []Member) (Member, error) {
	if p.Keep != "" {
		// After a return to the copy that a reset has kept, the data does not list the node's new id.
		kept, found := first(answered, isAt(p.Keep))
		if !found || !usable(kept) {
			return Member{}, fmt.Errorf("%s does not answer, or has no usable Raft data", p.Keep)
		}
		if p.isLeftOut(kept) {
			p.warn("An earlier recovery has left %s out. The cluster goes on without everything that was written since then. "+
				"The nodes of that recovery are STOPPED FOR GOOD as soon as they hear of this one.", p.Keep)
		}
		return kept, nil
	}
	wasReturning := func(m Member) bool {
		return m.Result.Held && !m.Result.Resetting && !hasData(m) && len(m.Result.Raft.Copies) > 0
	}
	if m, found := first(answered, wasReturning); found {
		return Member{}, hints.With(fmt.Errorf("%s has no data, because its return to a copy was interrupted", m.Node.Address),
			"finish that with imagebuild node recover undo --keep "+m.Node.Address+", or choose the node to go on with by --keep NODE")
	}
	if len(survivors) == 0 {
		return Member{}, hints.With(errors.New("no node that has answered has usable Raft data"),
			"restore a backup into a new cluster: see imagebuild help restore")
	}
	best, found := first(survivors, func(m Member) bool { return !p.isLeftOut(m) })
	if !found {
		return Member{}, hints.With(errors.New("an earlier recovery has left out every node that answers with usable data"),
			"start the recovered node; if it is lost, restore a backup, or give up the writes since that recovery with --keep "+survivors[0].Node.Address)
	}
	return best, nil
}

func (p *Plan) isLeftOut(m Member) bool { return p.Recoveries.Excludes(m.Result.NodeID) }

// keepAll keeps every survivor that the best one lists.
func (p *Plan) keepAll(best Member, survivors []Member) error {
	configuration := best.Result.Raft
	for _, peer := range configuration.Members {
		m, survives := first(survivors, isNode(peer.ID))
		if !survives {
			p.Missing = append(p.Missing, peer)
			continue
		}
		p.Peers = append(p.Peers, raftdata.Peer{ID: peer.ID, Address: m.Result.Address})
		if peer.NonVoter {
			p.warn("%s becomes a voter, because not every server accepts a non-voter in peers.json.", m.Node.Address)
		}
	}
	if err := (messages.RecoverParameters{Action: messages.SetPeers, Peers: p.Peers}).Validate(); err != nil {
		return hints.With(err, "correct cluster_addr in the node.hcl of that node")
	}

	p.Hold = where(survivors, func(m Member) bool { return configuration.Lists(m.Result.NodeID) })
	needsPeers := func(m Member) bool { return m.Result.Held || m.Result.Raft.Pending || !knowsAddresses(m, p.Peers) }
	// Those that an earlier recovery has left out must not be unsealed if they can elect a leader of their own.
	canSecede := func(m Member) bool {
		leftOut := func(id string) bool { return !configuration.Lists(id) }
		return !m.Result.Held && leftOut(m.Result.NodeID) && m.Result.Raft.Quorum(leftOut)
	}
	if !slices.ContainsFunc(p.Hold, needsPeers) && !slices.ContainsFunc(survivors, canSecede) {
		return hints.With(errors.New("a quorum of the members answers, and their addresses have not changed"),
			"unseal or restart their servers, and check that they reach each other; --keep NODE recovers from one node all the same")
	}

	// A server votes only for a log that is at least as recent as its own. So the most recent log wins if the servers
	// with older logs are too few to elect one of themselves. Any further ones start after the election.
	majority := len(p.Peers)/2 + 1
	older := 0
	for _, m := range p.Hold {
		if m.Result.Raft.Last != configuration.Last {
			older++
		}
		if older < majority {
			p.Recover = append(p.Recover, m)
		} else {
			p.Release = append(p.Release, m)
		}
	}
	return nil
}

func knowsAddresses(m Member, peers []raftdata.Peer) bool {
	for _, peer := range peers {
		same := func(known raftdata.Peer) bool { return known.ID == peer.ID && known.Address == peer.Address }
		if !slices.ContainsFunc(m.Result.Raft.Members, same) {
			return false
		}
	}
	return true
}

// keepOne plans a cluster of one node.
func (p *Plan) keepOne(kept Member, answered []Member) {
	p.Recover = []Member{kept}
	p.Peers = []raftdata.Peer{{ID: kept.Result.NodeID, Address: kept.Result.Address}}
	for _, peer := range kept.Result.Raft.Members {
		if !slices.ContainsFunc(answered, isNode(peer.ID)) {
			p.Missing = append(p.Missing, peer)
		}
	}
}

// leaveOut holds the nodes with data that do not stay members, so that they cannot form a second cluster. With reset,
// they join again.
func (p *Plan) leaveOut(answered []Member, reset bool) {
	for _, m := range answered {
		s := m.Result
		staysMember := slices.ContainsFunc(p.Peers, func(peer raftdata.Peer) bool { return peer.ID == s.NodeID })
		switch {
		case staysMember:
		case s.Resetting && reset:
			p.Reset = append(p.Reset, m)
		case !hasData(m):
		case !reset || s.Problem != "" || s.Address == "":
			p.Hold = append(p.Hold, m)
			p.warn("%s is held, but not reset. Run recover again when its data is no longer needed.", m.Node.Address)
		default:
			p.Hold = append(p.Hold, m)
			p.Reset = append(p.Reset, m)
		}
	}
}

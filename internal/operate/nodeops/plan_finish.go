package nodeops

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// finish plans what is left of a recovery after the cluster has got an active node. witness has seen that node.
func (p *Plan) finish(answered []Member, witness Member) error {
	actives := where(answered, isActive)
	if len(actives) > 1 {
		return hints.With(fmt.Errorf("both %s and %s are active nodes", actives[0].Node.Address, actives[1].Node.Address),
			"try again; if that lasts, there are two clusters, and you must reset the nodes of one with imagebuild node reset --abandon")
	}
	if len(actives) == 0 || actives[0].Result.Problem != "" || p.Action != messages.SetPeers {
		return needless(witness)
	}
	active := withRecordsOfMembers(actives[0], answered)

	for _, m := range where(answered, p.selects) {
		s := m.Result
		// A sealed or stopped server can still elect a leader later.
		couldElect := hasData(m) && s.Address != "" && !s.Condition.Serves() && s.Condition != cluster.Removed
		switch {
		case s.Resetting:
			p.Reset = append(p.Reset, m)
		case s.Held && canFollow(m, active):
			p.Release = append(p.Release, m)
		case s.Held, couldElect && !active.Result.Raft.Lists(s.NodeID):
			p.Reset = append(p.Reset, m)
		}
	}
	if len(p.Release)+len(p.Reset) == 0 {
		return needless(witness)
	}
	if err := p.checkKept(answered, active); err != nil {
		return err
	}
	for _, m := range where(p.Reset, hasData) {
		if err := p.checkReset(m, active); err != nil {
			return err
		}
	}
	return nil
}

// needless returns the error for a recovery although a node can see an active node.
func needless(witness Member) error {
	return hints.With(
		fmt.Errorf("the cluster has an active node at %s, which %s can see", page.Printable(witness.Result.Leader), witness.Node.Address),
		"a cluster with an active node needs no recovery; if that node has failed just now, try again in 15 seconds")
}

func isActive(m Member) bool { return m.Result.Condition == cluster.Active }

// canFollow reports whether a node's server would follow the active node if it were started, and lose nothing by that.
func canFollow(m, active Member) bool {
	own, members := m.Result.Raft, active.Result.Raft
	if !members.Lists(m.Result.NodeID) {
		return false
	}
	// An interrupted recovery may have prepared the node for a cluster without the active node.
	_, parted := own.PartedFrom(active.Result.NodeID)
	wouldBeAlone := len(own.Members) == 1 && len(members.Members) > 1
	unknownPeer := func(peer raftdata.Peer) bool { return !members.Lists(peer.ID) }
	hasOtherPeers := own.Pending && (len(own.Members) != len(members.Members) || slices.ContainsFunc(own.Members, unknownPeer))
	return !parted && !wouldBeAlone && !hasOtherPeers && surplusOf(m, active).entries == 0
}

// checkKept refuses a request to keep a node that is no part of the active node's cluster.
func (p *Plan) checkKept(answered []Member, active Member) error {
	if p.Keep == "" {
		return nil
	}
	kept, found := first(answered, isAt(p.Keep))
	if !found {
		return fmt.Errorf("%s does not answer", p.Keep)
	}
	if active.Result.Raft.Lists(kept.Result.NodeID) && !slices.ContainsFunc(p.Reset, isAt(p.Keep)) {
		return nil
	}
	return hints.With(fmt.Errorf("cannot keep %s, because the cluster has gone on without it, and %s is active", p.Keep, active.Node.Address),
		fmt.Sprintf("to go on with the data of %s, take a snapshot, switch off the members that serve, and run this command again", p.Keep))
}

// checkReset refuses to reset a node that has writes which the cluster lacks, unless the admin has chosen that.
func (p *Plan) checkReset(m, active Member) error {
	lost := surplusOf(m, active)
	if !lost.any() {
		p.warnOfUnrecorded(m, active)
		return nil
	}
	return p.giveUp(m, lost, "--keep "+active.Node.Address+" goes on without these writes, and that node keeps a copy of them")
}

// warnOfUnrecorded warns if a node was left out by a recovery that the stored data does not record, so that its log cannot be compared.
func (p *Plan) warnOfUnrecorded(m, kept Member) {
	_, recorded := kept.Result.Raft.PartedFrom(m.Result.NodeID)
	if !recorded && !kept.Result.Raft.Lists(m.Result.NodeID) {
		p.warn("No member has recorded when the cluster went on without %s, which may have stored later writes.", m.Node.Address)
	}
}

package nodeops

import (
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// orKeep ends a hint about a missing member.
const orKeep = "; to go on without it, name a node that has answered with --keep, which becomes the only member"

// checkMissing refuses to leave out a member that may be alive, unless the admin has chosen the node to keep.
func (p *Plan) checkMissing(members, answered []Member, keepsQuorum bool) error {
	if len(p.Missing) == 0 {
		return nil
	}
	for _, alive := range signsOfLife(p.Missing, members, answered) {
		if p.Keep == "" {
			return hints.With(errors.New(alive), "make the API of that node reachable, or switch the node off"+orKeep)
		}
		p.warn("A missing member may be running: %s. Switch it off before you continue.", alive)
	}
	for _, peer := range p.Missing {
		isCountedOn := slices.ContainsFunc(answered, func(m Member) bool { return awaitsElection(m) && m.Result.Raft.Lists(peer.ID) })
		if isCountedOn && p.Keep == "" {
			return hints.With(
				fmt.Errorf("an unfinished recovery has counted on the member %s at %s, which may have the most recent log",
					page.Printable(peer.ID), page.Printable(peer.Address)),
				"wait until that node answers with usable data"+orKeep)
		}
	}
	if !keepsQuorum {
		p.warn("A write that only the missing members have stored is lost. If they can be started, start them instead.")
	}
	p.warn("Make sure that the missing members are switched off. Members that are only cut off can form a second cluster.")
	return nil
}

// awaitsElection reports whether a recovery has shortened a node's list of members, and its log has not grown since. A
// quorum of that list may still lack writes that the earlier cluster has acknowledged.
func awaitsElection(m Member) bool {
	for id := range m.Result.Raft.LeftOut {
		if at, parted := m.Result.Raft.PartedFrom(id); parted && at == m.Result.Raft.Last {
			return true
		}
	}
	return false
}

// signsOfLife returns the reasons to doubt that the missing members are dead.
func signsOfLife(missing []raftdata.Peer, members, answered []Member) []string {
	var signs []string
	for _, peer := range missing {
		if runs(peer, answered) {
			signs = append(signs, fmt.Sprintf("the server of the member %s is running at %s, but its node has not answered this command",
				page.Printable(peer.ID), page.Printable(peer.Address)))
		}
	}
	for _, m := range members {
		if m.Err != nil && nodeclient.MayBeAlive(m.Err) {
			signs = append(signs, fmt.Sprintf("%s could not be asked: %s", m.Node.Address, hints.Line(m.Err)))
		}
	}
	return signs
}

// runs reports whether a node can see the server of a member that has not answered. Another node may have its address.
func runs(missing raftdata.Peer, answered []Member) bool {
	host := func(address string) string {
		name, _, _ := net.SplitHostPort(address)
		return name
	}
	seen := slices.ContainsFunc(answered, func(m Member) bool { return slices.Contains(m.Result.Running, missing.Address) })
	taken := slices.ContainsFunc(answered, func(m Member) bool { return host(m.Result.Address) == host(missing.Address) })
	return seen && !taken
}

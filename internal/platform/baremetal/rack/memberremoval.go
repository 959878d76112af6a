package rack

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/operate/removal"
)

const abandonHint = "only if the whole cluster is given up, or is beyond repair, " +
	"imagebuild rack erase --abandon erases the machine without it"

// memberRemoval is how a member leaves its cluster. It is stopped first and removed later, each under the rule and the lock
// that every removal uses, so that it can return if its disk turns out to be the wrong one.
type memberRemoval struct {
	*quorum.Removal
	removal removal.Removal
	machine *machine
	// beforeStop is set if the others are a quorum only after the removal, as in a cluster of two.
	beforeStop bool
	removed    bool
}

// planRemoval returns how the machine leaves its cluster, or nil if it is not a member or the cluster is not to be asked.
// It is an error if the cluster cannot lose the machine now, or cannot be asked.
func (m *machine) planRemoval(ctx context.Context, e Erasure) (*memberRemoval, error) {
	holdings, err := m.holdings(ctx, e)
	if err != nil {
		return nil, err
	}
	if err := holdings.Check(); err != nil {
		return nil, err
	}
	if e.Abandon {
		return nil, nil
	}
	api, state, err := m.clusterState(ctx)
	if err != nil && m.knownToBeOutside() {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	m.setMembers(ctx, membersOf(state))
	if err := m.checkDoubtfulCut(state); err != nil {
		return nil, err
	}
	member, err := m.among(state)
	if member == nil {
		return nil, err
	}
	r := &memberRemoval{machine: m, beforeStop: !m.off() && !survivesStop(state, member.ID)}
	r.removal = removal.Removal{API: api, By: "imagebuild rack", Keep: m.keeps(e), Say: m.say,
		Pace: m.rack.Limits.Pace, Timeout: m.rack.Limits.Quorum}
	r.removal.Inspect = func(ctx context.Context) (quorum.Holdings, error) { return m.freshHoldings(ctx, e) }
	r.Removal = r.removal.Member(member.ID)
	if err := state.SafeToDestroy(member.ID, r.Keep, holdings); err != nil {
		return nil, hints.With(err, removal.IncompleteHint+"; "+abandonHint)
	}
	return r, nil
}

// knownToBeOutside reports whether the node or the record says that the machine is no member, and no node disagrees.
func (m *machine) knownToBeOutside() bool {
	uninitialized := m.node != nil && m.node.Server.State == operator.ServerUninitialized
	hasLeft := m.node == nil && m.record.Stage == erasing && !m.record.Leaving
	return (uninitialized || hasLeft) && !m.listed()
}

// clusterState returns the cluster that the environment names, if that is the machine's.
func (m *machine) clusterState(ctx context.Context) (quorum.API, quorum.State, error) {
	if m.rack.Cluster == nil {
		return nil, quorum.State{}, hints.With(errors.New("there is no connection to the cluster"), abandonHint)
	}
	api, err := m.rack.Cluster()
	if err != nil {
		return nil, quorum.State{}, hints.With(err, abandonHint)
	}
	var seal struct {
		ClusterName string `json:"cluster_name"`
	}
	state, err := quorum.GetState(ctx, api)
	if err == nil {
		err = api.Read(ctx, "sys/seal-status", &seal)
	}
	if err != nil {
		return nil, state, hints.With(err, m.rack.connectionHint()+"; "+abandonHint)
	}
	if seal.ClusterName != "" && seal.ClusterName != m.Config.ClusterName {
		return nil, state, hints.With(fmt.Errorf("the server belongs to the cluster %q, and the machine to %q",
			seal.ClusterName, m.Config.ClusterName), m.rack.wrongClusterHint())
	}
	return api, state, m.checkSameCluster(state)
}

// checkSameCluster tells two clusters of one name apart: the right one has some machine of the inventory as a member.
func (m *machine) checkSameCluster(state quorum.State) error {
	known := slices.ContainsFunc(membersOf(state), func(member operator.Member) bool { return m.machineOf(member) != nil })
	i := slices.IndexFunc(m.siblings(), (*machine).mayBeMember)
	if known || i < 0 {
		return nil
	}
	return hints.With(fmt.Errorf("the server does not list it, nor %s or any other machine of the inventory",
		m.siblings()[i].Name), m.rack.wrongClusterHint())
}

// askClusterForMembers makes up for nodes that do not answer, if the environment happens to name their cluster.
func (m *machine) askClusterForMembers(ctx context.Context) {
	if len(m.members) > 0 {
		return
	}
	if _, state, err := m.clusterState(ctx); err == nil {
		m.setMembers(ctx, membersOf(state))
	}
}

func membersOf(state quorum.State) (members []operator.Member) {
	for _, member := range state.Members {
		host, _, _ := net.SplitHostPort(member.Address)
		members = append(members, operator.Member{NodeID: member.ID, Host: host, Voter: member.Voter})
	}
	return members
}

// among returns the machine's member, or nil.
func (m *machine) among(state quorum.State) (*quorum.Member, error) {
	if member, found := state.Find(m.nodeID()); found {
		return &member, nil
	}
	if n := m.node; n != nil && n.Server.Role != "" && n.Server.Leader != "" {
		return nil, hints.With(fmt.Errorf("the node %s serves a cluster, but the server does not list it", n.NodeID),
			m.rack.wrongClusterHint())
	}
	for i, member := range membersOf(state) {
		if m.machineOf(member) == m {
			return &state.Members[i], nil
		}
	}
	mayBeRunningMember := m.node == nil && !m.off() && !m.knownToBeOutside()
	if mayBeRunningMember && len(m.outsiders) > 0 {
		return nil, hints.With(fmt.Errorf("cannot tell whether it is %s, because its node does not answer",
			m.outsiders[0].Name), "set address to the host of its Raft address; "+abandonHint)
	}
	return nil, nil
}

// checkDoubtfulCut returns an error if the running hardware may be that of another member, which the cluster needs.
func (m *machine) checkDoubtfulCut(state quorum.State) error {
	if m.BMC == nil || m.off() {
		return nil
	}
	other := m.possibleOwner(func(other *machine) bool { return other.node != nil && len(other.node.MACs) > 0 })
	if other == nil {
		return nil
	}
	for _, member := range state.Members {
		if !survivesStop(state, member.ID) {
			return hints.With(fmt.Errorf("nothing shows that the BMC %s is not that of %s, and the cluster cannot lose %s",
				m.BMC.Address, other.Name, member.ID), "restore rack.state, or try again when the cluster is healthy; if "+
				"the machine's own console shows that it hangs, switch it off there")
		}
	}
	return nil
}

// survivesStop reports whether the healthy voters are a quorum while a member is stopped and not yet removed.
// Autopilot goes on calling a stopped non-voter healthy for some seconds, and may make it a voter meanwhile.
func survivesStop(state quorum.State, id string) bool {
	voters, healthyOthers := 0, 0
	for _, member := range state.Members {
		mayBePromoted := member.ID == id && member.Healthy && !member.Spare()
		if !member.Voter && !mayBePromoted {
			continue
		}
		voters++
		if member.Healthy && member.ID != id {
			healthyOthers++
		}
	}
	return healthyOthers > voters/2
}

// canStop is the further condition for a member that is stopped, and still counts as a voter.
func (r *memberRemoval) canStop(state quorum.State) error {
	if err := r.machine.checkDoubtfulCut(state); err != nil {
		return err
	}
	if !survivesStop(state, r.Member) {
		return quorum.UnsafeError("the cluster has no quorum while " + r.Member + " is stopped")
	}
	return nil
}

// stop saves the machine's audit log, and switches it off. leaving is nil unless it is a member.
func (m *machine) stop(ctx context.Context, e Erasure, leaving *memberRemoval) error {
	isRunningMember := leaving != nil && !m.off()
	if isRunningMember && !leaving.beforeStop {
		return m.stopMember(ctx, e, leaving)
	}
	if isRunningMember {
		if err := leaving.remove(ctx); err != nil {
			return err
		}
	}
	if err := m.closeAudit(ctx, e, false); err != nil {
		return err
	}
	return m.cutPower(ctx)
}

// stopMember acts under the cluster's lock.
func (m *machine) stopMember(ctx context.Context, e Erasure, leaving *memberRemoval) error {
	var cutErr error
	cut := func(lock context.Context) error {
		if err := m.closeAudit(ctx, e, true); err != nil {
			return err
		}
		cutErr = m.cutPowerWhile(ctx, lock) // The BMC's report may take longer than the lock lasts, but not the cut.
		if errors.Is(cutErr, redfish.ErrLate) {
			return cutErr // The next attempt asks the cluster again.
		}
		return nil
	}
	leaving.Require = leaving.canStop
	err := leaving.removal.Retry(ctx, func() error { return leaving.Run(ctx, cut) })
	if err != nil {
		return fmt.Errorf("cannot stop its member, so the machine is untouched: %w", err)
	}
	return cutErr
}

// remove takes the member out of the cluster. The record says so first, in case the run ends before the answer.
func (r *memberRemoval) remove(ctx context.Context) error {
	m := r.machine
	if r.removed {
		return m.recordErasing(false)
	}
	before, err := readRecord(m.recordPath)
	if err != nil {
		return err
	}
	note := func(context.Context) error {
		if err := m.recordErasing(true); err != nil {
			return err
		}
		m.say("removing the member " + r.Member + " from the cluster")
		return nil
	}
	r.Require = nil
	err = r.removal.Retry(ctx, func() error { return r.Remove(ctx, note) })
	if err == nil {
		r.removed = true
		return m.recordErasing(false)
	}
	err = fmt.Errorf("cannot remove it from the cluster, so its disk is untouched: %w", err)
	if r.stillMember(ctx) {
		return errors.Join(err, m.set(before))
	}
	return err
}

// stillMember reports whether the cluster confirms that the member has not been removed.
func (r *memberRemoval) stillMember(ctx context.Context) bool {
	ctx, cancel := cleanupContext(ctx)
	defer cancel()
	state, err := quorum.GetState(ctx, r.API)
	_, found := state.Find(r.Member)
	return err == nil && found
}

// Package departure is the part of the guard that takes one machine out of its cluster, for up and for the rack commands.
// [Guard.Release] does that at once, and [Guard.Plan] in steps, between which a platform checks the disk.
package departure

import (
	"context"
	"fmt"
	"net"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/removal"
	"github.com/strongroom/strongroom/internal/platform"
)

const abandonHint = "only if the whole cluster is given up, or is beyond repair, " +
	"imagebuild rack erase --abandon erases the machine without it"

// Guard implements [platform.Guard].
type Guard struct {
	// Removal needs By, Pace and Timeout. If its Keep is 0, the other machines decide.
	Removal removal.Removal
	Connect func() (quorum.API, error)
	// Dir is empty for a cluster without a directory. Only hints depend on it.
	Dir clusterdir.Directory
	// Check has further refusals for each plan. It may be nil.
	Check func(context.Context) error
	// HasStarted means that the cluster is known to exist, so that a node's word that it is no member is not enough.
	HasStarted bool
	// RisksBackup gives the machine up even if it has the only copy of a backup.
	RisksBackup bool
	Audit       *removal.Audit
	// Announced means that a plan has already said which audit entries are lost.
	Announced bool
}

// Holdings returns what would be lost with the machine's disk.
func (g Guard) Holdings(ctx context.Context, e platform.Evidence) quorum.Holdings {
	s := removal.Statuses{Node: e.Node.Node, Status: e.Node.Status, RisksBackup: g.RisksBackup}
	for _, other := range e.Others {
		s.Others = append(s.Others, other.Node.Status)
	}
	return s.Holdings(ctx, e.Say)
}

// Release removes the machine's members under the cluster's lock, as soon as the cluster can lose them.
func (g Guard) Release(ctx context.Context, e platform.Evidence) error {
	api, err := g.Connect()
	if err != nil {
		return err
	}
	return g.removal(api, e).Run(ctx, RunsOn(e))
}

func (g Guard) removal(api quorum.API, e platform.Evidence) removal.Removal {
	r := g.Removal
	r.API = api
	r.Say = e.Say
	r.Inspect = func(ctx context.Context) (_ quorum.Holdings, err error) {
		now := e
		now.Node, err = e.Ask(ctx)
		if err != nil {
			return quorum.Holdings{}, err
		}
		return g.Holdings(ctx, now), ctx.Err()
	}
	return r
}

// Members implements [platform.Guard].
func (g Guard) Members(ctx context.Context, e platform.Evidence) ([]operator.Member, error) {
	_, state, err := g.connect(ctx, e)
	return membersOf(state), err
}

// connect returns the cluster, if that is the machine's.
func (g Guard) connect(ctx context.Context, e platform.Evidence) (quorum.API, quorum.State, error) {
	api, err := g.Connect()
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
		return nil, state, hints.With(err, g.connectionHint()+"; "+abandonHint)
	}
	if seal.ClusterName != "" && seal.ClusterName != e.Cluster {
		return nil, state, hints.With(fmt.Errorf("the server belongs to the cluster %q, and the machine to %q", seal.ClusterName, e.Cluster),
			g.wrongClusterHint())
	}
	// Of two clusters with one name, the right one has some machine of the inventory as a member.
	listsNoMachine := len(undescribed(e, state)) == len(state.Members)
	i := slices.IndexFunc(e.Others, func(other platform.Observed) bool { return other.MayBeMember })
	if listsNoMachine && i >= 0 {
		return nil, state, hints.With(fmt.Errorf("the server does not list it, nor %s or any other machine of the inventory", e.Others[i].Name),
			g.wrongClusterHint())
	}
	return api, state, nil
}

// findMember returns the id of the machine's member, or "" if it is certain that there is none.
func (g Guard) findMember(e platform.Evidence, state quorum.State) (string, error) {
	found := slices.IndexFunc(state.Members, func(m quorum.Member) bool { return e.HasID(m.ID) })
	serves := e.Node.Answers() && e.Node.Status.Server.Role != "" && e.Node.Status.Server.Leader != ""
	if found < 0 && serves {
		return "", hints.With(fmt.Errorf("the node %s serves a cluster, but the server does not list it", e.Node.Status.NodeID),
			g.wrongClusterHint())
	}
	if found < 0 {
		found = slices.IndexFunc(state.Members, RunsOn(e))
	}
	if found < 0 {
		return "", checkIsNoMember(e, state)
	}
	id := state.Members[found].ID
	for _, other := range state.Members {
		if other.ID != id && other.Healthy && RunsOn(e)(other) {
			return "", hints.With(fmt.Errorf("cannot tell whether it is %s or %s, which is healthy and has its address", id, other.ID),
				"check its addresses in the inventory, and that this computer reaches its node; "+abandonHint)
		}
	}
	return id, nil
}

func checkIsNoMember(e platform.Evidence, state quorum.State) error {
	mayBeRunningMember := !e.Node.Answers() && e.Power != platform.Off && !isOutside(e, membersOf(state))
	if unknown := undescribed(e, state); mayBeRunningMember && len(unknown) > 0 {
		return hints.With(fmt.Errorf("cannot tell whether it is the member at %s, because its node does not answer", unknown[0].Host),
			"set address to the host of its Raft address; "+abandonHint)
	}
	return nil
}

// isOutside reports whether the node or the record says that the machine is no member, and a list does not disagree.
func isOutside(e platform.Evidence, members []operator.Member) bool {
	hasLeft := e.HasLeft && !e.Node.Answers()
	return (hasLeft || e.Node.Is(operator.ServerUninitialized)) && !slices.ContainsFunc(members, e.Machine.Runs)
}

// undescribed returns the members that run on none of the machines.
func undescribed(e platform.Evidence, state quorum.State) []operator.Member {
	members := slices.DeleteFunc(membersOf(state), e.Machine.Runs)
	for _, other := range e.Others {
		members = slices.DeleteFunc(members, other.Runs)
	}
	return members
}

// RunsOn is [platform.Evidence.Runs] for the members that the cluster itself lists.
func RunsOn(e platform.Evidence) func(quorum.Member) bool {
	return func(m quorum.Member) bool { return e.Runs(memberOf(m), m.Healthy) }
}

func memberOf(m quorum.Member) operator.Member {
	host, _, _ := net.SplitHostPort(m.Address)
	return operator.Member{NodeID: m.ID, Host: host, Voter: m.Voter}
}

func membersOf(state quorum.State) (members []operator.Member) {
	for _, m := range state.Members {
		members = append(members, memberOf(m))
	}
	return members
}

func (g Guard) connectionHint() string {
	if g.Dir != "" {
		return "check the cluster with " + g.Dir.Command("status")
	}
	return "check VAULT_ADDR, VAULT_CACERT and VAULT_TOKEN"
}

func (g Guard) wrongClusterHint() string {
	if g.Dir != "" {
		return "check the addresses and cluster_name in the inventory of " + string(g.Dir)
	}
	return "check that VAULT_ADDR names the machines' cluster"
}

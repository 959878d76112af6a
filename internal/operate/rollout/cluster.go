package rollout

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/catalogue/check"
	"github.com/strongroom/strongroom/internal/catalogue/control"
	"github.com/strongroom/strongroom/internal/catalogue/report"
	"github.com/strongroom/strongroom/internal/cluster/quorum"
	"github.com/strongroom/strongroom/internal/vault"
)

// API reaches a cluster's active node and its agents. It is safe for concurrent use. [Source] implements it.
type API interface {
	quorum.API
	// Node queries the agent at a host, which need not be a member.
	Node(ctx context.Context, host string) Node
	// Seal queries the server at a host, which need not be a member.
	Seal(ctx context.Context, host string) (vault.SealStatus, error)
}

// Node is what an agent reports.
type Node struct {
	NodeID     string // empty: unknown
	Image      string // name and version of its image, "strongroom-vault-vm 1.4.0"
	Version    string
	Root       string // root hash of its image, hex
	Config     string // digest of its node.hcl
	Profile    control.Profile
	Verdict    check.Verdict
	Failed     []string // ids of the failed and unknown must controls
	AgentError error    // why there is no report of its agent; nil: there is one
	NoAgent    bool     // not even a connection to its agent could be opened
	Join       report.Join
}

// Member is a server of a cluster, as the cluster and the node's own agent report it.
type Member struct {
	ID      string // Raft node id
	Host    string // host of its Raft address, which its other ports have too
	Port    string // of its Raft address
	Active  bool
	Voter   bool   // or the spare of its redundancy zone, which never gets a vote while it is not needed
	Healthy bool   // by autopilot
	Release string // of its server
	Node
}

// serves reports whether the quorum can count on the member.
func (m Member) serves() bool { return m.Voter && m.Healthy }

// Passes reports whether the node passes verification.
func (n Node) Passes() bool { return n.AgentError == nil && n.Verdict == check.Pass }

// Cluster is the state of a cluster at one moment.
type Cluster struct {
	Members []Member
	state   quorum.State
}

// GetCluster queries the cluster for its members, and each member's agent for its report.
func GetCluster(ctx context.Context, api API) (Cluster, error) {
	return getClusterExcept(ctx, api, nil)
}

var errNoAgent = errors.New("it has no agent")

// getClusterExcept is [GetCluster] without the agents of some members. A firewall in front of those would slow down every look.
func getClusterExcept(ctx context.Context, api API, withoutAgent []string) (Cluster, error) {
	state, err := quorum.GetState(ctx, api)
	if err != nil {
		return Cluster{}, err
	}
	c := Cluster{state: state}
	for _, m := range state.Members {
		host, port, err := net.SplitHostPort(m.Address)
		if err != nil {
			return Cluster{}, fmt.Errorf("cannot list the members: %s has the invalid address %q", m.ID, m.Address)
		}
		c.Members = append(c.Members, Member{ID: m.ID, Host: host, Port: port, Active: m.Leader, Voter: m.Voter || m.Spare(), Healthy: m.Healthy, Release: m.Version})
	}
	var agents sync.WaitGroup
	for i, m := range c.Members {
		if slices.Contains(withoutAgent, m.ID) {
			c.Members[i].Node = Node{AgentError: errNoAgent, NoAgent: true}
			continue
		}
		agents.Go(func() { c.Members[i].Node = api.Node(ctx, m.Host) })
	}
	agents.Wait()
	return c, ctx.Err()
}

func (c Cluster) find(id string) (Member, bool) {
	i := slices.IndexFunc(c.Members, func(m Member) bool { return m.ID == id })
	if i < 0 {
		return Member{}, false
	}
	return c.Members[i], true
}

// active returns the active node, or nothing during an election.
func (c Cluster) active() Member {
	if i := slices.IndexFunc(c.Members, func(m Member) bool { return m.Active }); i >= 0 {
		return c.Members[i]
	}
	return Member{Node: Node{AgentError: errors.New("no node is active")}}
}

// problem says why a member is not a healthy voter that passes verification; empty: it is one.
func (m Member) problem() string {
	switch {
	case !m.Voter:
		return m.ID + " is not a voter"
	case !m.Healthy:
		return m.ID + " is not healthy"
	case m.AgentError != nil:
		return fmt.Sprintf("%s: %v", m.ID, hints.Render(m.AgentError))
	case !m.Passes():
		return m.ID + " does not pass verification" + because(m.Failed)
	}
	return ""
}

func because(controls []string) string {
	if len(controls) == 0 {
		return ""
	}
	return ": " + strings.Join(controls, ", ")
}

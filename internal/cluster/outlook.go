package cluster

import (
	"context"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/catalogue/unsealstate"
)

// Condition is the part that a server plays in its cluster.
type Condition string

// The conditions of a server.
const (
	Down          Condition = "down" // it does not respond
	Uninitialized Condition = "uninitialized"
	Removed       Condition = "removed"
	Sealed        Condition = "sealed"     // its auto-unseal or its TPM has not succeeded yet
	AwaitsKeys    Condition = "needs keys" // it is sealed, and waits for key holders
	Leaderless    Condition = "leaderless" // it is unsealed, and has no connection to an active node
	Standby       Condition = "standby"
	Active        Condition = "active"
)

// Serves reports whether the cluster may count on the server for its quorum.
func (c Condition) Serves() bool { return c == Standby || c == Active }

// Outlook is what the local server reports without a token.
type Outlook struct {
	Condition Condition
	Seal      string // "shamir", "transit", …
	ClusterID string // empty: sealed or redacted
	// LostByStop means that the server is unsealed, and could not be unsealed again. Without a leader it seems Removed, but
	// its vote may be what the next election needs.
	LostByStop bool
}

// Look returns the state of the local server.
func (j *Joiner) Look(ctx context.Context) Outlook {
	unsealsItself := unsealstate.Attempting("/")
	own, err := readState(ctx, j.server)
	o := Outlook{Condition: Leaderless, Seal: own.seal, ClusterID: own.clusterID}
	o.LostByStop = !own.sealed && own.refusesShares()
	switch {
	case err != nil:
		o.Condition, o.Seal = Down, j.Identity.Seal
	case own.removed:
		o.Condition = Removed
	case !own.initialized:
		o.Condition = Uninitialized
	case own.sealed && unsealsItself:
		o.Condition = Sealed
	case own.sealed && (own.seal == "shamir" || j.migrates(ctx)):
		o.Condition = AwaitsKeys
	case own.sealed:
		o.Condition = Sealed
	case own.active:
		o.Condition = Active
	case own.followsAnother(j.Identity) && own.healthy && j.contact(ctx, own) == nil:
		o.Condition = Standby
	}
	return o
}

// migrates reports whether the local server waits for the keys of a seal migration.
func (j *Joiner) migrates(ctx context.Context) bool {
	status, err := j.server.SealStatus(ctx)
	return err == nil && status.Migration
}

// searchTimeout is how long a search for the active node waits for members that do not respond. It is short, because
// a recovery waits for it while the cluster is down.
const searchTimeout = 3 * time.Second

// actives returns the servers that report themselves as active. What a standby says is no evidence, since it names the
// last active node for ever. members are as for [Joiner.servers].
func (j *Joiner) actives(ctx context.Context, members []string) []*checked {
	return slices.DeleteFunc(j.servers(ctx, members), func(c *checked) bool { return !c.state.active })
}

// apiOf returns the address of a member's API, which has the port of this node's, or "".
func (j *Joiner) apiOf(member string) string {
	api, invalid := url.Parse(j.Identity.APIAddr)
	host, _, err := net.SplitHostPort(member)
	if invalid != nil || err != nil {
		return ""
	}
	return "https://" + strings.TrimSuffix(net.JoinHostPort(host, api.Port()), ":")
}

// servers returns the initialized servers that respond, and do not report another cluster's name. members are cluster
// addresses, as host:port, that are tried in addition to the join block.
func (j *Joiner) servers(ctx context.Context, members []string) []*checked {
	candidates, _ := find(ctx, j.Identity, j.Resolver, j.Discover)
	add := func(address string) {
		if !slices.ContainsFunc(candidates, func(c candidate) bool { return c.address == address }) {
			c := candidate{address: address, serverName: j.Identity.Join.ServerName, ca: j.Identity.CA}
			candidates = append(candidates, c)
		}
	}
	if own, err := readState(ctx, j.server); err == nil && own.leader != "" {
		add(own.leader)
	}
	for _, member := range members[:min(len(members), maxCandidates)] {
		if address := j.apiOf(member); address != "" {
			add(address)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	all := make([]*checked, len(candidates))
	var probes sync.WaitGroup
	for i, c := range candidates {
		probes.Go(func() { all[i] = new(check(ctx, c, expectation{via: j.routes()})) })
	}
	probes.Wait()
	return slices.DeleteFunc(all, func(c *checked) bool {
		return !c.state.initialized || c.state.clusterName != "" && c.state.clusterName != j.Identity.ClusterName
	})
}

// ActiveNode returns the cluster address of an active node that this node can see, as host:port. If there is none, it
// returns those members whose servers respond all the same. members are the cluster addresses in the node's Raft
// configuration.
func (j *Joiner) ActiveNode(ctx context.Context, members []string) (active string, running []string) {
	own, err := readState(ctx, j.server)
	if err == nil && (own.active || own.reportsConnection && own.healthy && own.followsAnother(j.Identity)) {
		return RaftAddress(own.leaderCluster), nil
	}
	for _, c := range j.servers(ctx, members) {
		if c.state.active {
			return RaftAddress(c.state.leaderCluster), nil
		}
		for _, member := range members {
			if j.apiOf(member) == c.address && !c.state.removed {
				running = append(running, member)
			}
		}
	}
	return "", running
}

// serving returns those members whose servers are active, or have a connection to an active node. It accepts any
// certificate, since expired certificates or a new CA are why a node has to ask in this way. The answer must therefore
// only confirm what the node has learned from a source that it trusts.
func (j *Joiner) serving(ctx context.Context, members []string) []string {
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	via := j.routes()
	via.unverified = true
	serves := make([]string, len(members))
	var probes sync.WaitGroup
	for i, member := range members {
		probes.Go(func() {
			c := check(ctx, candidate{address: j.apiOf(member)}, expectation{via: via})
			s := c.state
			follows := !s.active && s.leaderCluster != "" && s.healthy && !s.removed
			if follows && !s.reportsConnection {
				follows = c.client.Forwards(ctx)
			}
			if s.active || follows {
				serves[i] = member
			}
		})
	}
	probes.Wait()
	return slices.DeleteFunc(serves, func(member string) bool { return member == "" })
}

// RaftAddress returns a cluster_addr as the Raft configuration contains it.
func RaftAddress(clusterAddr string) string {
	return strings.TrimPrefix(strings.TrimSuffix(clusterAddr, "/"), "https://")
}

// through returns a joiner that sends its requests to another server, for a node whose own cannot forward them.
func (j *Joiner) through(active *checked) *Joiner {
	return &Joiner{Options: j.Options, server: j.clientOf(active), marks: j.marks}
}

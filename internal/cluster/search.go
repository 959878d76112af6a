package cluster

import (
	"context"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"
)

// searchTimeout is how long a search for the active node waits for a first answer. It is short, because a
// recovery waits for it while the cluster is down.
const searchTimeout = 3 * time.Second

// slowSearchTimeout is for a second look at the servers whose state has remained unclear.
const slowSearchTimeout = 15 * time.Second

// actives returns the servers that report themselves as active. What a standby says is no evidence, since it names the
// last active node for ever. members are as for [Joiner.search].
func (j *Joiner) actives(ctx context.Context, members []string) []*checked {
	found, _ := j.search(ctx, members)
	return onlyActive(found)
}

func onlyActive(servers []*checked) []*checked {
	return slices.DeleteFunc(slices.Clone(servers), func(c *checked) bool { return !c.state.active })
}

// apiOf returns the URL of a member's API, or "". For a cluster address, it has the port of this node's API.
func (j *Joiner) apiOf(member string) string {
	if strings.HasPrefix(member, "https://") {
		return member
	}
	api, invalid := url.Parse(j.Identity.APIAddr)
	host, _, err := net.SplitHostPort(member)
	if invalid != nil || err != nil {
		return ""
	}
	return "https://" + strings.TrimSuffix(net.JoinHostPort(host, api.Port()), ":")
}

// search returns the initialized servers that respond, and do not report another cluster's name. members are tried in
// addition to the join block. Each is a cluster address, as host:port, or the URL of an API.
//
// It also returns the candidates that accept a connection, but give no usable answer. Any of those may be active, so
// they get a second, longer look unless another server is active.
func (j *Joiner) search(ctx context.Context, members []string) (found, unclear []*checked) {
	found, unclear = j.firstLook(ctx, members)
	if len(unclear) == 0 || len(onlyActive(found)) > 0 {
		return found, unclear
	}
	var again []candidate
	for _, c := range unclear {
		again = append(again, c.candidate)
	}
	late, stillUnclear := j.probe(ctx, again, slowSearchTimeout)
	if !over(ctx) { // Otherwise the second look may not even have connected.
		unclear = stillUnclear
	}
	refresh(ctx, found)
	return append(found, late...), unclear
}

// refresh asks servers again, because they may have held an election since. One that is silent keeps its earlier answer.
func refresh(ctx context.Context, servers []*checked) {
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	var probes sync.WaitGroup
	for _, c := range servers {
		probes.Go(func() {
			if state, err := readState(ctx, c.client); err == nil {
				c.state = state
			}
		})
	}
	probes.Wait()
}

// firstLook probes the join block, the last known active node and the members. If none of them is active, it goes on to
// the nodes that they name as active. Its results are those of [Joiner.search].
func (j *Joiner) firstLook(ctx context.Context, members []string) (found, unclear []*checked) {
	places, _ := find(ctx, j.Identity, j.Resolver, j.Discover)
	if own, err := readState(ctx, j.server); err == nil {
		places = j.withPlace(places, own.leader, j.Identity.CA)
	}
	for _, member := range members[:min(len(members), maxCandidates)] {
		places = j.withPlace(places, j.apiOf(member), j.Identity.CA)
	}
	found, unclear = j.probe(ctx, places, searchTimeout)
	if len(onlyActive(found)) > 0 {
		return found, unclear
	}

	probed := len(places)
	for _, standby := range found {
		places = j.withPlace(places, standby.state.leader, standby.ca)
		if isOwnAPI(j.Identity, standby.state.leader) { // A load balancer may lead to any member.
			places = j.withPlace(places, j.apiOf(RaftAddress(standby.state.leaderCluster)), standby.ca)
		}
	}
	named, namedUnclear := j.probe(ctx, places[probed:], searchTimeout)
	return append(found, named...), append(unclear, namedUnclear...)
}

// withPlace adds the address of an API, unless it is empty or among the places.
func (j *Joiner) withPlace(places []candidate, address, ca string) []candidate {
	if address == "" || slices.ContainsFunc(places, func(c candidate) bool { return c.address == address }) {
		return places
	}
	return append(places, candidate{address: address, serverName: j.Identity.Join.ServerName, ca: ca})
}

// probe checks all candidates at once. Its results are those of [Joiner.search].
func (j *Joiner) probe(ctx context.Context, candidates []candidate, limit time.Duration) (found, unclear []*checked) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	via := j.routes()
	via.patience = limit
	all := make([]*checked, len(candidates))
	var probes sync.WaitGroup
	for i, c := range candidates {
		probes.Go(func() { all[i] = new(check(ctx, c, expectation{via: via})) })
	}
	probes.Wait()
	for _, c := range all {
		isForeign := c.state.clusterName != "" && c.state.clusterName != j.Identity.ClusterName
		switch {
		case c.unclear:
			unclear = append(unclear, c)
		case c.state.initialized && !isForeign:
			found = append(found, c)
		}
	}
	return found, unclear
}

// ActiveNode returns the cluster address of an active node that this node can see, as host:port. If there is none, it
// returns those members whose servers run all the same, even if they hang. members are the cluster addresses in the
// node's Raft configuration.
func (j *Joiner) ActiveNode(ctx context.Context, members []string) (active string, running []string) {
	own, err := readState(ctx, j.server)
	if err == nil && (own.active || own.reportsConnection && own.healthy && own.followsAnother(j.Identity)) {
		return RaftAddress(own.leaderCluster), nil
	}
	found, unclear := j.search(ctx, members)
	runs := map[string]bool{} // by the address of the API
	for _, c := range found {
		if c.state.active {
			return RaftAddress(c.state.leaderCluster), nil
		}
		runs[c.address] = true // One that seems removed may be wrong, and vote.
	}
	for _, c := range unclear {
		runs[c.address] = !c.problem.final // With a foreign certificate, another machine has the address by now.
	}
	for _, member := range members {
		if runs[j.apiOf(member)] {
			running = append(running, member)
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

package adopt

import (
	"cmp"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
)

// isUnreachable reports whether a node that dials a host would not arrive at another machine's server.
func isUnreachable(host string) bool {
	ip, _ := netip.ParseAddr(host)
	return isLocal(host) || isUnspecified(host) || ip.IsLinkLocalUnicast() || ip.IsMulticast()
}

func announcesUnreachable(address string) bool {
	return address != "" && isUnreachable(hostOf(address))
}

// acceptsNodes reports whether a socket that is bound to an address gets connections from nodes.
func acceptsNodes(address string) bool {
	host := hostOf(address)
	return isUnspecified(host) || !isUnreachable(host)
}

// reach reports the old members that no node could reach. No answer changes that.
func (p *planner) reach() {
	apiAddrs := []string{p.oldAPIAddr}
	clusterAddrs := []string{p.oldClusterAddr}
	p.reachListeners(p.original, p.oldAPIAddr)
	for _, other := range p.in.Others {
		apiAddr, clusterAddr := other.config.clone().takeAnnounced()
		apiAddrs = append(apiAddrs, apiAddr)
		clusterAddrs = append(clusterAddrs, clusterAddr)
		p.reachListeners(other.config, apiAddr)
	}
	if c := p.in.Cluster; c != nil {
		for _, m := range c.members {
			apiAddrs = append(apiAddrs, m.APIAddress)
			clusterAddrs = append(clusterAddrs, m.ClusterAddress)
			if m.config != nil {
				p.reachListeners(m.config, m.APIAddress)
			}
		}
		for _, m := range c.raft {
			clusterAddrs = append(clusterAddrs, m.Address)
		}
	}
	if found := unreachableAmong(apiAddrs); found != "" {
		p.find(Blocker, "api_addr", "No node can reach a member's API at "+found+". The rollout connects to the address that "+
			"the active member announces.",
			"On the old member, set api_addr to an address that other machines reach and that its certificate contains. "+
				"VAULT_API_ADDR overrides the setting. Then restart the member (see imagebuild help move-addresses).")
	}
	if found := unreachableAmong(clusterAddrs); found != "" {
		p.find(Blocker, "cluster_addr", "No node can reach a member at the cluster address "+found+", so no node can take part in the cluster.",
			"On the old member, set cluster_addr to an address that other machines reach. VAULT_CLUSTER_ADDR overrides the setting. "+
				p.activateClusterAddr()+" (see imagebuild help move-addresses).")
	}
}

// unreachableAmong lists for a sentence the addresses that no node can use.
func unreachableAmong(addresses []string) string {
	var found []string
	for _, address := range addresses {
		if announcesUnreachable(address) {
			host, port := splitAddress(address)
			found = append(found, strings.TrimPrefix(httpsURL(host, cmp.Or(port, "443")), "https://"))
		}
	}
	return list(distinct(found))
}

// activateClusterAddr says how a new cluster_addr takes effect.
func (p *planner) activateClusterAddr() string {
	const rewrite = "Raft keeps the old address after a restart. So take a snapshot, stop all members, and write raft/peers.json " +
		"below the storage path of each before you start them. "
	c := p.in.Cluster
	switch {
	case p.original.first("storage").label != "raft":
		return "Use the same address when you migrate to Raft"
	case c == nil || len(c.raft) == 0:
		return rewrite + "With --cluster, this command prints the file"
	}
	type peer struct {
		ID      string `json:"id"`
		Address string `json:"address"`
	}
	var peers []peer
	isStored := false
	for _, m := range c.raft {
		if host, port := splitAddress(m.Address); isUnreachable(host) {
			m.Address = "ADDRESS:" + port
			isStored = true
		}
		peers = append(peers, peer{m.ID, m.Address})
	}
	if !isStored {
		return "Use the address that `" + p.program() + " operator raft list-peers` shows, and restart the member"
	}
	file, _ := json.Marshal(peers) // strings cannot fail
	return rewrite + "Its content is " + string(file) + " with the new host in place of ADDRESS"
}

// reachListeners reports a member that opens its API port or its cluster port to no other machine.
func (p *planner) reachListeners(c *configuration, apiAddr string) {
	var api, cluster []string
	for _, s := range c.all("listener") {
		if s.label == "tcp" {
			api = append(api, listenerAddress(s))
			cluster = append(cluster, cmp.Or(s.get("cluster_address"), listenerAddress(s)))
		}
	}
	if len(api) == 0 {
		return
	}
	const bind = " in the old member's listener to an address that other machines reach, and restart the member. " +
		"Limit the port in its firewall first (see imagebuild help move-addresses)."
	if !slices.ContainsFunc(api, acceptsNodes) && !p.isForwarded(apiAddr, api) {
		p.find(Blocker, "listener.tcp.address", "A member's API listens only at "+list(api)+", where no node can join it.", "Set address"+bind)
	}
	if !slices.ContainsFunc(cluster, acceptsNodes) {
		p.find(Blocker, "listener.tcp.cluster_address", "A member opens its cluster port only on "+hostOf(cluster[0])+
			", where no node can reach it.", "Set cluster_address"+bind)
	}
}

// isForwarded reports whether something forwards a member's announced address to its local listeners.
func (p *planner) isForwarded(apiAddr string, listeners []string) bool {
	host, port := splitAddress(apiAddr)
	if isUnreachable(host) {
		return false
	}
	answeredThere := func(m member) bool { return m.APIAddress == apiAddr && m.config != nil }
	if c := p.in.Cluster; c != nil && (c.address == apiAddr || slices.ContainsFunc(c.members, answeredThere)) {
		return true
	}
	return !slices.ContainsFunc(listeners, func(address string) bool {
		_, bound := splitAddress(address)
		return bound == cmp.Or(port, "443")
	})
}

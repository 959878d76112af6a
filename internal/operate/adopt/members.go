package adopt

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"
)

func (p *planner) clusterName() {
	name := p.old.top.take("cluster_name")
	if p.in.Cluster != nil {
		name = cmp.Or(p.in.Cluster.status.ClusterName, name) // the server may have generated it
	}
	p.node.block("cluster", "").set("name", name).from("cluster_name").
		required("The server has generated the cluster's name. `"+p.program()+" status` shows it.", "vault-cluster-1a2b3c4d")
}

// members reports members that differ from each other, and a cluster that is in no state to be moved.
func (p *planner) members() {
	const align = "Give all members the same settings. node.hcl has those of "
	for _, other := range p.in.Others {
		if p.in.Files == nil {
			break
		}
		if names := differences(p.in.Files.config, other.config); len(names) > 0 {
			p.find(Blocker, "members", fmt.Sprintf("%s and %s differ in %s.", p.in.Files.names[0], other.names[0], list(names)),
				align+"the first.")
		}
	}
	c := p.in.Cluster
	if c == nil {
		return
	}
	var versions, hidden, ports []string
	for _, m := range c.members {
		if m.Version != "" {
			versions = append(versions, m.Version)
		}
		if m.config == nil || c.config == nil {
			if !m.Active {
				hidden = append(hidden, hostOf(m.ClusterAddress))
			}
		} else if names := differences(c.config, m.config); len(names) > 0 {
			p.find(Blocker, "members", m.APIAddress+" differs from the active node in "+list(names)+".", align+"the active node.")
		}
	}
	if len(hidden) > 0 && len(p.in.Others) == 0 {
		p.find(Change, "members", "The standbys at "+list(distinct(hidden))+" do not show their configuration, so they were not compared.",
			"Pass the files of the active node as arguments, and those of each standby with --other-member.")
	}
	if versions = distinct(versions); len(versions) > 1 {
		p.find(Blocker, "members", "The members run the versions "+list(versions)+".", "Finish the upgrade first.")
	}
	for _, m := range c.raft {
		_, port, _ := net.SplitHostPort(m.Address)
		ports = append(ports, port)
	}
	if ports = distinct(ports); len(ports) > 1 {
		p.find(Blocker, "members", "The members use the cluster ports "+list(ports)+", and a node's firewall allows one.",
			"Replace members until all use the same port in cluster_addr.")
	}
	p.autopilot(c.autopilot)
}

func (p *planner) autopilot(a *autopilotConfiguration) {
	if a == nil {
		return
	}
	if len(a.unhealthy) > 0 {
		p.find(Blocker, "autopilot", "Autopilot reports as unhealthy: "+list(distinct(a.unhealthy))+".",
			"Repair or remove these members first: "+p.program()+" operator raft autopilot state.")
	}
	if a.CleanupDeadServers {
		p.find(Change, "autopilot", fmt.Sprintf("Autopilot removes dead members by itself, down to %d voters. That continues "+
			"with nodes, and includes a node that waits too long to be unsealed.", a.MinQuorum),
			"Check that dead_server_last_contact_threshold is longer than a node needs to start.")
	}
}

// isReplicated reports whether the cluster replicates with others, which use its cluster port.
func (c *Cluster) isReplicated() bool {
	return c != nil && slices.ContainsFunc([]string{c.status.Performance, c.status.Recovery}, func(mode string) bool {
		return strings.HasSuffix(mode, "primary") || strings.HasSuffix(mode, "secondary")
	})
}

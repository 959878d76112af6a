package adopt

import (
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
)

// policyNames are the policies without which agents, backups and rollouts cannot work.
var policyNames = []string{"strongroom-agent", "strongroom-snapshot", "strongroom-rollout"}

// nodeRoles are the cert roles with which a node logs in.
var nodeRoles = []struct{ name, policy string }{
	{"strongroom-node", "strongroom-agent"}, {"strongroom-snapshot", "strongroom-snapshot"},
}

// roles reports what the bootstrap would have created in the cluster.
func (p *planner) roles() {
	c, mount := p.in.Cluster, "cert"
	if c != nil {
		mount = c.loginMount
	}
	auth := p.node.block("auth", "cert")
	if mount != "cert" {
		auth.set("mount", mount)
	}
	install := []string{"imagebuild", "roles", "install", "--ca", "ca.pem"}
	names := elements(p.answer("node_names"))
	remedy := "Save the CA of the nodes' certificates as ca.pem, and run this command with a token that may write policies and enable auth methods."
	if len(names) == 0 {
		names = []string{fillIn}
		remedy += " Replace " + fillIn + " by a DNS name in those certificates, which may contain a *."
	}
	for _, name := range names {
		install = append(install, "--nodes", name)
	}
	if mount != "cert" {
		install = append(install, "--mount", mount)
	}
	const users = "The agents, the backups and the rollout need "
	if c == nil {
		p.find(Unknown, "roles", users+"roles and policies in the cluster.", remedy, hints.Quote(append(install, "--yes")...))
	} else if missing := c.missingAccess(); len(missing) > 0 {
		p.find(Blocker, "roles", users+list(missing)+".", remedy, hints.Quote(append(install, "--yes")...))
	}
	if c != nil {
		if m, taken := c.mounts["strongroom/"]; taken && (m.Type != "kv" || m.Options["version"] != "2") {
			p.find(Blocker, "roles", "Nodes keep a lock in strongroom/, which is not a KV engine of version 2.",
				"Move that engine to another path with `"+p.program()+" secrets move`.")
		}
	}
	p.find(Change, "snapshot", "A backup job on the old members ends with them, and nodes take no backups without a snapshot block.",
		"Add a snapshot block to node.hcl (see imagebuild help backups).")
}

// missingAccess lists what is known to be missing.
func (c *Cluster) missingAccess() []string {
	var missing []string
	for _, name := range policyNames {
		if text, known := c.policies[name]; known && text == "" {
			missing = append(missing, "the policy "+name)
		}
	}
	for _, role := range nodeRoles {
		if policies, known := c.roles[role.name]; known && !slices.Contains(policies, role.policy) {
			missing = append(missing, "the role auth/"+c.loginMount+"/certs/"+role.name)
		}
	}
	if _, mounted := c.mounts["strongroom/"]; c.mounts != nil && !mounted {
		missing = append(missing, "the engine strongroom/")
	}
	return missing
}

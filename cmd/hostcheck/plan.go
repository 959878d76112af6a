package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/internal/base/commandline"
	"github.com/strongroom/strongroom/internal/base/page"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/configure"
)

// confirm returns nil if the command may make the changes that steps adds to the plan of this node.
func confirm(c *cobra.Command, steps func(*commandline.Plan, node.Identity)) error {
	err := commandline.Confirm(c, func() (commandline.Plan, error) {
		id, err := agent.ReadIdentity(node.IdentityPath)
		if err != nil {
			return commandline.Plan{}, err
		}
		where := fmt.Sprintf("This is node %s of the cluster %q, at %s.", id.NodeID, id.ClusterName, id.APIAddr)
		plan := commandline.Plan{Text: page.Printable(where) + "\n"}
		steps(&plan, id)
		return plan, nil
	})
	if err != nil {
		return &exit{exitFail, err}
	}
	return nil
}

func planJoin(p *commandline.Plan, id node.Identity) {
	if !cluster.Wanted(id) {
		p.Warn("node.hcl has no join block, so the node cannot join.")
		return
	}
	p.Step("Verify this host, and find the active node through the join block of node.hcl.")
	p.Step("Have the server join the cluster as %s, unless it is a member already.", id.ClusterAddr)
}

func planLeave(p *commandline.Plan, id node.Identity, retire, riskQuorum bool) {
	p.Step("Have the server step down, if it is the active node.")
	switch {
	case retire:
		p.Step("Remove the member %s from the cluster.", id.NodeID)
		p.Step("Mark its data partition, so that the node never joins a cluster again.")
	case id.Retires(node.RetireShutdown):
		p.Step("If the machine is being powered off, remove the member %s for good.", id.NodeID)
	}
	if riskQuorum {
		p.Warn("With --risk-quorum the node is removed even if the cluster loses its quorum.")
	}
}

func planSnapshot(p *commandline.Plan, id node.Identity, now bool) {
	if id.Snapshot == nil {
		p.Warn("node.hcl has no snapshot block, so no backup is taken.")
		return
	}
	condition := "If this is the active node"
	if !now {
		condition += " and a backup is due"
	}
	for _, sink := range id.Snapshot.Sinks {
		p.Step("%s, write a backup to %s, and delete the expired backups there.", condition, sink.Name())
	}
}

func planBootstrap(p *commandline.Plan, id node.Identity) {
	if id.Bootstrap == nil {
		p.Warn("node.hcl has no bootstrap block, so there is nothing to do.")
		return
	}
	p.Step("Initialise the cluster, unless a member is initialised already.")
	for _, share := range id.Bootstrap.Shares {
		p.Step("Deliver the encrypted key share %q.", share.Name)
	}
	p.Step("Set up the audit devices, the logins, the policies and autopilot, and revoke the root token.")
}

// planConfigure does not read node.hcl, because fetching it may already change the firewall.
func planConfigure(o configure.Options, renew, network bool) commandline.Plan {
	var p commandline.Plan
	switch {
	case network:
		p.Step("Write this machine's files for systemd-networkd and chrony, from node.hcl.")
	case renew:
		p.Step("Fetch this node's certificates and secrets again, and have %s reload them if they are new.", o.Server.Unit)
	default:
		p.Step("Fetch node.hcl, and the certificates and secrets that it refers to.")
		p.Step("Write the configuration and the TLS files of %s, and %s.", o.Server.Unit, node.IdentityPath)
		p.Step("Replace the address sets of this machine's firewall.")
	}
	return p
}

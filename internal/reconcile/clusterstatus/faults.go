package clusterstatus

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/operate/readiness"
)

// withRoomToUnseal leaves out the sealed servers whose disks must grow first.
func withRoomToUnseal(v clusterdir.View) clusterdir.View {
	v.Nodes = v.Select(func(n clusterdir.Node) bool { return !n.AwaitsHolders() || !n.HasFullDataDisk() || v.IsLeftOut(n) })
	return v
}

// reportUnanswered doubts the power only of nodes that give no sign of life.
func (c *collector) reportUnanswered(ctx context.Context, faults clusterdir.Diagnosis) {
	var unreachable, refusing []clusterdir.Node
	for _, n := range c.view.Nodes {
		switch {
		case n.Answers(), c.view.IsRelocating(n), c.isOldServer(n), c.view.IsLeftOut(n), c.view.IsDismissed(n), len(faults.Of(n)) > 0, n.IsUnrecognized():
		case n.IsUnreachable():
			unreachable = append(unreachable, n)
		default:
			refusing = append(refusing, n)
		}
	}
	if len(refusing) > 0 {
		c.cannot("This computer gets no status from "+clusterdir.List(refusing), refusing[0].Err)
	}
	isExplained := len(refusing)+len(faults)+len(c.view.Relocations)+len(c.view.Location.Dismissed) > 0 || slices.ContainsFunc(c.view.Nodes, clusterdir.Node.IsUnrecognized)
	switch {
	case len(unreachable) > 0:
		first := unreachable[0]
		c.ask(fmt.Sprintf("Check the power of %s, and the network from here. For %s, %s. The command below starts what is switched off; %s",
			clusterdir.List(unreachable), first.Name, first.NotReadyReason(), c.run.UnreachableHint(ctx, c.view, first)), c.up())
	case c.State == Silent && !isExplained:
		c.ask("The cluster has been started, but none of its machines is running.", c.up("--dry-run"))
	}
}

// waitsForFault reports whether a node lacks a leader because of a fault, which may be another node's.
func (c *collector) waitsForFault(n clusterdir.Node, faults clusterdir.Diagnosis) bool {
	return faults.ExplainsOutage() && c.State != Serving && n.WaitsForLeader()
}

// withoutFaults returns a node's status without the faults and their consequences.
func (c *collector) withoutFaults(n clusterdir.Node, faults clusterdir.Diagnosis) operator.NodeStatus {
	own := faults.Of(n)
	status := *n.Status
	status.Time = c.Time
	status.ConfigureError = ""
	status.Disks = slices.DeleteFunc(slices.Clone(status.Disks), operator.Disk.IsFull)
	status.Units = slices.DeleteFunc(slices.Clone(status.Units), func(u operator.UnitStatus) bool {
		isNamed := slices.ContainsFunc(own, func(f clusterdir.Fault) bool { return f.Unit == u.Name })
		return isNamed || u.Stalled || n.HasFullDataDisk()
	})
	for _, f := range own {
		switch f.Kind {
		case readiness.FullDataDisk, readiness.BadConfiguration, readiness.ClosedGate:
			status.Gate = nil
			status.Verdict = nil
		case readiness.WrongClock:
			status.Certificate = nil
		case readiness.FailingJoin, readiness.BlockedStart:
			status.Join = nil
		}
	}
	if own.ExplainsOutage() || c.waitsForFault(n, faults) {
		status.Verdict = nil
		status.Join = nil
		status.Problems = nil
	}
	return status
}

// adviseAuditRestart applies to a single server, which cannot hand over to one that opens all audit devices. A restart
// seals the server, so it is advised only if that can be undone.
func (c *collector) adviseAuditRestart(hasProvenShares bool) {
	cluster := c.run.Provider.Cluster()
	canHandOver := cluster.Size > 1
	canUnseal := hasProvenShares || !cluster.NeedsHolders
	if canHandOver || !canUnseal || c.view.Tear().Exists() {
		return
	}
	for _, n := range c.view.Select(clusterdir.Node.IsActive) {
		if n.Status.Verdict == nil || len(n.Status.Verdict.UnusedAuditDevices) == 0 || n.Status.Server.RefusesShares {
			continue
		}
		c.ask("An admin must restart the server of "+n.Name+", so that it opens its audit devices. The cluster is UNAVAILABLE until it is unsealed again.",
			c.run.Dir.Command("node restart", "--node", n.Name, "--risk-quorum"))
	}
}

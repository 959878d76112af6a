package clusterstatus

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/backups"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/clusterdir/shares"
	"github.com/strongroom/strongroom/internal/node"
)

func (c *collector) checkNodes(ctx context.Context) {
	for _, n := range c.view.Nodes {
		c.Nodes = append(c.Nodes, Node{Name: n.Name, Address: n.Address, Lacks: n.NotReadyReason(), Status: n.Status})
	}
	c.State = c.state()
	c.Quorum = c.quorum()
	cluster := c.run.Provider.Cluster()
	faults := c.view.Diagnose(c.run.Dir)
	if c.State == Absent && len(faults) == 0 {
		c.checkStart()
		return
	}
	if tear := c.view.Tear(); tear.Exists() {
		c.ask(fmt.Sprintf("Before anything else: %s. Remedy: %s", tear.Problem(), tear.Remedy()))
	}
	for _, f := range faults {
		c.Tasks = append(c.Tasks, f.Task())
	}
	if c.State != Serving && c.run.Dir.IsLocked() {
		c.ask(upIsRunning)
	}
	c.Tasks = append(c.Tasks, withRoomToUnseal(c.view).HolderTasks(c.run.Dir, cluster)...)
	if backups.AwaitsRestore(c.run.Dir, c.view) { // The other machines are meant to be missing.
		c.Tasks = append(c.Tasks, backups.RestoreTask(c.run.Dir))
		return
	}
	c.reportUnsigned(faults)
	c.reportUnanswered(ctx, faults)
	isLeaderless := func(n clusterdir.Node) bool { return n.Is(operator.ServerLeaderless) }
	hasOtherRemedy := faults.ExplainsOutage() || len(c.view.Relocations) > 0 || slices.ContainsFunc(c.view.Nodes, clusterdir.Node.IsLocked)
	if c.State == Down && slices.ContainsFunc(c.view.Nodes, isLeaderless) && !hasOtherRemedy {
		c.ask("The cluster has no leader. Bring the other voters back. If they are lost for good, see imagebuild help lost-quorum.")
	}
	c.reportFindings(faults)
	c.reportUnfetchedTokens()
	if c.isMoving() {
		move := machines.MoveTask(c.run.Dir, cluster.Size, c.view.APIPort())
		c.ask(fmt.Sprintf("These members seem to be old servers, which have no agent: %s. If one is a lost node instead, run `%s`. %s",
			clusterdir.List(c.view.Select(c.isOldServer)), c.up(), move.Text), move.Commands...)
	}
}

const upIsRunning = "imagebuild up is running on this computer. Follow its output, which says what it waits for."

// checkStart says how far the first start has come.
func (c *collector) checkStart() {
	switch {
	case c.run.Dir.IsLocked():
		c.Starting = true
		c.ask(upIsRunning)
	case len(c.view.Location.Tickets) > 0:
		c.Starting = true
		c.ask("An admin must continue the start. If up has written scripts that create the machines, run those first.", c.up())
	case c.run.Provider.Cluster().Adopted:
		c.ask("An admin must start the nodes, which join the old servers. Those have no agent, and were not asked.", c.up())
	default:
		c.ask("An admin must start the cluster.", c.up())
	}
}

// reportUnsigned finds the new machines that an interrupted up has left.
func (c *collector) reportUnsigned(faults clusterdir.Diagnosis) {
	unsigned := c.view.Select(func(n clusterdir.Node) bool {
		hasOtherRemedy := n.IsLocked() || c.view.IsRelocating(n) || len(faults.Of(n)) > 0
		return n.Answers() && n.Status.Certificate == nil && c.view.Describes(n) && !hasOtherRemedy
	})
	if len(unsigned) > 0 && !c.run.Dir.IsLocked() {
		c.ask("An admin must continue the start of "+clusterdir.List(unsigned)+", which requires a first certificate.", c.up())
	}
}

func (c *collector) isOldServer(n clusterdir.Node) bool {
	return c.view.IsOldServer(c.run.Provider.Cluster(), n)
}

func (c *collector) isMoving() bool { return slices.ContainsFunc(c.view.Nodes, c.isOldServer) }

func isUnreachable(n clusterdir.Node) bool { return !n.Answers() }

func (c *collector) state() State {
	record, err := c.run.Dir.Record()
	mayExist := err != nil || record.ClusterID != ""
	switch {
	case c.view.Serves():
		return Serving
	case slices.ContainsFunc(c.view.Nodes, clusterdir.Node.AwaitsHolders), slices.ContainsFunc(c.view.Nodes, clusterdir.Node.IsSealedOnPurpose):
		return Sealed
	case slices.ContainsFunc(c.view.Nodes, clusterdir.Node.Answers):
		return Down
	case mayExist:
		return Silent
	}
	return Absent
}

// reportFindings names each finding once, with all nodes that have it.
func (c *collector) reportFindings(faults clusterdir.Diagnosis) {
	var order []string
	affected := map[string][]clusterdir.Node{}
	for _, n := range c.view.Select(c.hasOwnFindings) {
		for _, finding := range c.findings(n, faults) {
			if affected[finding] == nil {
				order = append(order, finding)
			}
			affected[finding] = append(affected[finding], n)
		}
	}
	for _, finding := range order {
		nodes := affected[finding]
		text := fmt.Sprintf("On %s, %s.", clusterdir.List(nodes), finding)
		if names, _ := keys.StrayCredentials(c.run.Dir, finding); len(names) > 0 {
			c.askAboutCredentials(text, names)
			continue
		}
		c.ask(text, c.run.Dir.Command("node logs", "--node", nodes[0].Name, "--lines", "100"))
	}
}

// reportUnfetchedTokens leaves out the people who must fetch a key share, because they get their tokens with it.
func (c *collector) reportUnfetchedTokens() {
	for _, n := range c.view.Select(c.hasOwnFindings) {
		for _, token := range n.Status.Shares.Outstanding {
			if !slices.Contains(c.view.Unfetched(), token.Owner) {
				c.ask(fmt.Sprintf("On %s, %s has not been fetched. Keep that node until %s has run this command.", n.Name, token.Description, token.Owner),
					c.run.Dir.Command("shares fetch"))
			}
		}
	}
}

// hasOwnFindings is false for a node whose only remedy is that of its fault.
func (c *collector) hasOwnFindings(n clusterdir.Node) bool {
	return n.Answers() && !n.IsLocked() && !n.IsForeign() && !c.view.IsLeftOut(n) && !c.awaitsRelocation(n)
}

func (c *collector) askAboutCredentials(finding string, names []string) {
	flags := []string{"--all"}
	for _, name := range names {
		flags = append(flags, "--restore-credential", name)
	}
	c.ask(finding+" New machines would differ, so an admin must make the same change in the directory (see imagebuild help change-credential), "+
		"or take it back with this command.", c.run.Dir.Command("node reload", flags...))
}

// findings returns those of node status, without what the faults and the key holders' tasks say already.
func (c *collector) findings(n clusterdir.Node, faults clusterdir.Diagnosis) []string {
	status := c.withoutFaults(n, faults)
	if n.AwaitsHolders() && !status.Server.Unseal.Migration {
		status.Server.Unseal = nil
	}
	if n.AwaitsHolders() && status.Join != nil && status.Join.State == "unseal" {
		status.Join = nil
	}
	if c.view.Tear().Exists() {
		status.Shares.Tear = raftdata.Tear{}
	} else {
		status.Shares.Ceremonies = slices.DeleteFunc(slices.Clone(status.Shares.Ceremonies), shares.IsRekey)
	}
	if c.view.IsFalselyRemoved(n) {
		status.Server.RefusesShares = false
	}
	status.Server.Held = false
	if n.NeedsEnrolment() || n.IsSealedOnPurpose() {
		status.SelfUnseal = nil
	}
	status.Shares.Outstanding = nil
	// up changes a node.hcl in this way, and the comparison names the nodes that need a reload.
	needsReload := func() bool { return slices.Contains(clusterdir.Names(c.due().OtherConfig), n.Name) }
	status.Notices = slices.DeleteFunc(slices.Clone(status.Notices), func(notice string) bool {
		return keys.IsUsualNotice(c.run.Dir, notice) || (notice == node.ReloadNotice && needsReload())
	})
	findings := status.Findings(c.Time)
	if status.Cluster != "" && status.Cluster != c.Cluster {
		findings = append(findings, fmt.Sprintf("the cluster's name is %q, so the directory may have a wrong address", status.Cluster))
	}
	isExplained := n.AwaitsHolders() || n.IsSealedOnPurpose() || len(faults.Of(n)) > 0 || c.waitsForFault(n, faults)
	if lacks := n.NotReadyReason(); len(findings) == 0 && lacks != "" && !isExplained {
		return []string{lacks}
	}
	return findings
}

// quorum counts the voters of the leader's list, or else of the longest list that a node remembers.
func (c *collector) quorum() *Quorum {
	v := c.view
	members := v.Members()
	q := &Quorum{Confirmed: members != nil}
	for _, n := range v.Select(clusterdir.Node.Answers) {
		if known := n.Status.Members; !q.Confirmed && known != nil && len(known.List) > len(members) {
			members = known.List
		}
	}
	for _, m := range members {
		if !m.Voter || v.Recoveries.Excludes(m.NodeID) {
			continue
		}
		q.Voters++
		isMember := func(n clusterdir.Node) bool {
			return n.Status.NodeID == m.NodeID || (m.NodeID == "" && n.Host() == m.Host)
		}
		if slices.ContainsFunc(v.Select(clusterdir.Node.Serves), isMember) {
			q.Serving++
		}
		if slices.ContainsFunc(v.Select(c.isOldServer), func(n clusterdir.Node) bool { return n.Host() == m.Host }) {
			q.OldServers++
		}
	}
	if q.Voters == 0 {
		return nil
	}
	q.Required = q.Voters/2 + 1
	return q
}

package clusterstatus

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/machines"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

func (s *collector) lookAtNodes() {
	for _, n := range s.view.Nodes {
		s.Nodes = append(s.Nodes, Node{Name: n.Name, Address: n.Address, Lacks: n.NotReadyReason(), Status: n.Status})
	}
	s.State = s.state()
	s.Quorum = s.quorum()
	cluster := s.run.Provider.Cluster()
	if s.State == Absent {
		s.lookAtStart()
		return
	}
	if tear := s.view.Tear(); tear.Exists() {
		s.ask(fmt.Sprintf("Before anything else: %s. Remedy: %s", tear.Problem(), tear.Remedy()))
	}
	if s.State != Serving && s.run.Dir.IsLocked() {
		s.ask(upIsRunning)
	}
	s.Tasks = append(s.Tasks, s.view.HolderTasks(s.run.Dir, cluster)...)
	shouldAnswer := func(n clusterdir.Node) bool { return isSilent(n) && !s.isOldServer(n) && !s.view.IsLeftOut(n) }
	if silent := s.view.Select(shouldAnswer); len(silent) > 0 {
		s.ask(fmt.Sprintf("Check the power of %s, and the network from here. For %s, %s.", list(silent), silent[0].Name, silent[0].NotReadyReason()), s.up())
	} else if s.State == Silent {
		s.ask("The cluster has been started, but none of its machines was found.", s.up("--dry-run"))
	}
	isLeaderless := func(n clusterdir.Node) bool { return n.Is(operator.ServerLeaderless) }
	if s.State == Down && slices.ContainsFunc(s.view.Nodes, isLeaderless) && !slices.ContainsFunc(s.view.Nodes, clusterdir.Node.IsLocked) {
		s.ask("The cluster has no leader. Bring the other voters back. If they are lost for good, follow docs/guides/recover-quorum.md.")
	}
	s.reportFindings()
	if s.isMoving() {
		move := machines.MoveTask(s.run.Dir, cluster.Size, s.view.APIPort())
		s.ask(fmt.Sprintf("These members seem to be old servers, which have no agent: %s. If one is a lost node instead, run `%s`. %s",
			list(s.view.Select(s.isOldServer)), s.up(), move.Text), move.Commands...)
	}
}

const upIsRunning = "imagebuild up is running on this computer. Follow its output, which says what it waits for."

// lookAtStart says how far the first start has come.
func (s *collector) lookAtStart() {
	switch {
	case s.run.Dir.IsLocked():
		s.Starting = true
		s.ask(upIsRunning)
	case len(s.view.Location.Tickets) > 0:
		s.Starting = true
		s.ask("An admin must continue the start. If up has written scripts that create the machines, run those first.", s.up())
	case s.run.Provider.Cluster().Adopted:
		s.ask("An admin must start the nodes, which join the old servers. Those have no agent, and were not asked.", s.up())
	default:
		s.ask("An admin must start the cluster.", s.up())
	}
}

func (s *collector) isOldServer(n clusterdir.Node) bool {
	return s.view.IsOldServer(s.run.Provider.Cluster(), n)
}

func (s *collector) isMoving() bool { return slices.ContainsFunc(s.view.Nodes, s.isOldServer) }

func isSilent(n clusterdir.Node) bool { return !n.Answers() }

func (s *collector) state() State {
	record, err := s.run.Dir.Record()
	mayExist := err != nil || record.ClusterID != ""
	switch {
	case s.view.Serves():
		return Serving
	case slices.ContainsFunc(s.view.Nodes, clusterdir.Node.AwaitsHolders):
		return Sealed
	case slices.ContainsFunc(s.view.Nodes, clusterdir.Node.Answers):
		return Down
	case mayExist:
		return Silent
	}
	return Absent
}

// reportFindings names each finding once, with all nodes that have it.
func (s *collector) reportFindings() {
	var order []string
	affected := map[string][]clusterdir.Node{}
	for _, n := range s.view.Select(clusterdir.Node.Answers) {
		for _, finding := range s.findings(n) {
			if affected[finding] == nil {
				order = append(order, finding)
			}
			affected[finding] = append(affected[finding], n)
		}
	}
	for _, finding := range order {
		nodes := affected[finding]
		s.ask(fmt.Sprintf("On %s, %s.", list(nodes), finding), s.withContext("node", "logs", "--node", nodes[0].Address, "--lines", "100"))
	}
}

// findings returns those of node status, without what the key holders' tasks say already.
func (s *collector) findings(n clusterdir.Node) []string {
	if n.IsLocked() || s.view.IsLeftOut(n) {
		return nil
	}
	status := *n.Status
	if n.AwaitsHolders() && !status.Server.Unseal.Migration {
		status.Server.Unseal = nil
	}
	if s.view.Tear().Exists() {
		status.Shares.Tear = raftdata.Tear{}
	}
	if n.NeedsEnrolment() {
		status.SelfUnseal = nil
	}
	status.Shares.Outstanding = slices.DeleteFunc(slices.Clone(status.Shares.Outstanding), func(o operator.OutstandingShare) bool {
		return slices.Contains(s.view.Unfetched(), o.Owner)
	})
	// up changes a node.hcl in this way, and compareConfig notices one that is not the directory's.
	status.Notices = slices.DeleteFunc(slices.Clone(status.Notices), func(notice string) bool { return notice == node.KeptNotice })
	findings := status.Findings(s.Time)
	if status.Cluster != "" && status.Cluster != s.Cluster {
		findings = append(findings, fmt.Sprintf("the cluster's name is %q, so the directory may have a wrong address", status.Cluster))
	}
	if lacks := n.NotReadyReason(); len(findings) == 0 && lacks != "" && !n.AwaitsHolders() {
		return []string{lacks}
	}
	return findings
}

// withContext returns a command line that reaches this cluster, whichever one the user's shell has selected.
func (s *collector) withContext(arguments ...string) string {
	words := append([]string{"imagebuild"}, arguments...)
	environment, _ := s.run.Access.Environment(false)
	for _, variable := range environment {
		if name, found := strings.CutPrefix(variable, nodeclient.ContextVariable+"="); found {
			words = append(words, "--context", name)
		}
	}
	return clusterdir.Quote(words...)
}

// quorum counts the voters of the leader's list, or else of the longest list that a node remembers.
func (s *collector) quorum() *Quorum {
	v := s.view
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
		if slices.ContainsFunc(v.Select(s.isOldServer), func(n clusterdir.Node) bool { return n.Host() == m.Host }) {
			q.OldServers++
		}
	}
	if q.Voters == 0 {
		return nil
	}
	q.Required = q.Voters/2 + 1
	return q
}

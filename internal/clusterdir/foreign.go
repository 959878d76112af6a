package clusterdir

import (
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
	"github.com/strongroom/strongroom/internal/operate/readiness"
)

// serverForeign replaces the state of a server that has another cluster's data. No node sends it.
const serverForeign = "foreign"

// markForeign keeps the servers of other clusters from counting as this one's. The temporary cluster of a restore is exempt.
func (r *Run) markForeign(v View) {
	record, _ := r.Dir.Record() // up and status report a damaged file.
	if r.Options.Restore != "" || record.Restore.Archive != "" {
		return
	}
	for _, n := range v.Select(Node.Answers) {
		if !isForeign(n.Status, record.ClusterID) {
			continue
		}
		n.Status.Server = operator.ServerStatus{State: serverForeign, Version: n.Status.Server.Version, ClusterID: n.Status.Server.ClusterID}
		n.Status.Members = nil
		n.Status.Shares.Ceremonies = nil
		n.Status.Shares.Required = raftdata.Keys{}
		n.Status.Shares.Tear = raftdata.Tear{}
	}
}

// isForeign takes the node's word only if the ids cannot be compared.
func isForeign(s *operator.NodeStatus, recorded string) bool {
	if served := s.Server.ClusterID; served != "" && recorded != "" {
		return served != recorded
	}
	return s.RefusesServer()
}

// IsForeign reports whether the node's server has the data of another cluster than the directory's.
func (n Node) IsForeign() bool { return n.Is(serverForeign) }

// foreignFault names the cluster of a foreign node. Only a node that refuses its server is certain to have nothing of value.
func foreignFault(dir Directory, n Node) Fault {
	f := Fault{Cause: readiness.Cause{Kind: readiness.ForeignCluster}, Nodes: []Node{n}}
	f.Problem = "the server belongs to a foreign cluster"
	if id := n.Status.Server.ClusterID; id != "" {
		f.Problem += fmt.Sprintf(" with the id %q", id)
	}
	if record, _ := dir.Record(); record.ClusterID != "" {
		f.Problem += fmt.Sprintf(", and %s records %q", dir.Path(RecordFile), record.ClusterID)
	}
	reset := dir.Command("node reset", "--abandon", "--node", n.Name)
	if n.Status.RefusesServer() {
		f.Remedy = "somebody has initialised the empty server, so find out who, and destroy its data. " +
			"If no other machine has the cluster's data, see imagebuild help restore afterwards."
		f.Command = reset
		return f
	}
	f.Remedy = "check the node's address. If the cluster was started anew on purpose, pull the directory, or delete " +
		dir.Path(RecordFile) + ". If nobody needs that cluster, run " + reset
	return f
}

// CheckForeign returns an error for each foreign node that matches.
func (v View) CheckForeign(dir Directory, matches func(Node) bool) error {
	var problems []error
	for _, n := range v.Select(Node.IsForeign) {
		if !matches(n) {
			continue
		}
		f := foreignFault(dir, n)
		hint := f.Remedy
		if f.Command != "" {
			hint += " Run " + f.Command
		}
		problems = append(problems, hints.With(fmt.Errorf("%s: %s", n.Name, f.Problem), hint))
	}
	return errors.Join(problems...)
}

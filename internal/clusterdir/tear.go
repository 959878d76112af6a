package clusterdir

import (
	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/cluster/raftdata"
)

// Tear returns the cluster's torn rekey, or zero.
func (v View) Tear() raftdata.Tear {
	var statuses []operator.NodeStatus
	for _, n := range v.Select(Node.Answers) {
		statuses = append(statuses, *n.Status)
	}
	return operator.TearOf(statuses)
}

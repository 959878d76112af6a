package change

import (
	"context"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/agent/operator/worker"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/node"
)

// expectInit requires an empty server, so that nobody can hide a root token of a cluster with data.
func (n *Node) expectInit(ctx context.Context, _ *worker.Call, _ struct{}) (messages.Outcome, error) {
	if n.look(ctx).Condition != cluster.Uninitialized {
		return messages.Outcome{}, operator.Errorf(operator.Refused, "only a restore into an empty node needs this operation",
			"the server does not wait to be initialised")
	}
	return messages.Outcome{}, n.mark(node.OwnInitPath)
}

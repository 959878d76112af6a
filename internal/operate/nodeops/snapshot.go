package nodeops

import (
	"context"
	"errors"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Snapshot has the active one of the nodes take a snapshot. A sink that has failed is part of the result.
func (r Runner) Snapshot(ctx context.Context, nodes []*nodeclient.Node) (*nodeclient.Node, snapshot.Result, error) {
	active, err := Active(ctx, nodes)
	if err != nil {
		return nil, snapshot.Result{}, err
	}
	n := active.Node
	o := nodeclient.Options{Progress: func(sentence string) { r.Progress(n, sentence) }}
	result, err := nodeclient.Call[snapshot.Result](ctx, n, operator.Snapshot, nil, o)
	return n, result, err
}

// Active returns the active one of the nodes.
func Active(ctx context.Context, nodes []*nodeclient.Node) (Member, error) {
	members, err := oneCluster(SurveyAll(ctx, nodes, messages.SurveyParameters{}))
	if err != nil {
		return Member{}, err
	}
	active, found := first(members, func(m Member) bool { return m.Result.Condition == cluster.Active })
	if !found {
		return Member{}, hints.With(errors.New("none of the nodes that have answered is the active node"),
			"leave out --node to ask all members; imagebuild node status shows whether the cluster has an active node")
	}
	return active, nil
}

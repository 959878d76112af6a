package procedure

import (
	"context"
	"errors"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/agent/operator/messages"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/operate/client"
)

// Snapshot has the active one of the nodes take a snapshot. A sink that has failed is part of the result.
func (r Runner) Snapshot(ctx context.Context, nodes []*client.Node) (*client.Node, snapshot.Result, error) {
	members, err := oneCluster(SurveyAll(ctx, nodes, messages.SurveyParameters{}))
	if err != nil {
		return nil, snapshot.Result{}, err
	}
	i := slices.IndexFunc(members, func(m Member) bool { return m.Result.Condition == cluster.Active })
	if i < 0 {
		return nil, snapshot.Result{}, hints.With(errors.New("none of the nodes that have answered is the active node"),
			"leave out --node to ask all members; imagebuild node status shows whether the cluster has an active node")
	}
	n := members[i].Node
	o := client.Options{Progress: func(sentence string) { r.Progress(n, sentence) }}
	result, err := client.Call[snapshot.Result](ctx, n, operator.Snapshot, nil, o)
	return n, result, err
}

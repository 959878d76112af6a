package comparison

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
)

// Observe returns a view for a comparison. It looks once more if a cluster that serves has left parts of its answers out,
// as a node does when it is busy for a few seconds. Otherwise work would be due for a cluster that needs none.
func Observe(ctx context.Context, look func(context.Context) (clusterdir.View, error)) (clusterdir.View, error) {
	v, err := look(ctx)
	if err != nil || !v.Serves() {
		return v, err
	}
	hasGaps := func(n clusterdir.Node) bool { return n.Answers() && len(n.Status.Problems) > 0 }
	if v.Members() == nil || slices.ContainsFunc(v.Nodes, hasGaps) {
		return look(ctx)
	}
	return v, nil
}

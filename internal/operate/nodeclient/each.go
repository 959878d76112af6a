package nodeclient

import (
	"context"
	"errors"
	"sync"
)

// Outcome is the result or the error of one node.
type Outcome[R any] struct {
	Node   *Node
	Result R
	Err    error
}

// Each asks all nodes at once. The outcomes are in the order of the nodes.
func Each[R any](ctx context.Context, nodes []*Node, ask func(context.Context, *Node) (R, error)) []Outcome[R] {
	outcomes := make([]Outcome[R], len(nodes))
	var wg sync.WaitGroup
	for i, n := range nodes {
		wg.Go(func() {
			result, err := ask(ctx, n)
			outcomes[i] = Outcome[R]{n, result, err}
		})
	}
	wg.Wait()
	return outcomes
}

// ErrSkipped is the error of a node that was not asked, because the nodes take turns and an earlier one has failed.
var ErrSkipped = errors.New("skipped, because an earlier node has failed")

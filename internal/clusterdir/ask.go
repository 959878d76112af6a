package clusterdir

import (
	"context"

	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// Ask requests the status of a node that the view lacks.
func (v View) Ask(ctx context.Context, address string) (Node, error) {
	nodes, err := v.Session.Nodes(address)
	if err != nil {
		return Node{}, err
	}
	defer v.Session.Close()
	status, err := nodeclient.Status(ctx, nodes[0])
	n := Node{Node: nodes[0], Name: address, Err: err}
	if err == nil {
		n.Status = &status
	}
	return n, nil
}

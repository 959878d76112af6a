package bundle

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/catalogue/feature"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/credential"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// InForce returns that part of a node's status. An earlier node shows it only in the node.hcl of a support archive.
func InForce(ctx context.Context, n *nodeclient.Node, status *operator.NodeStatus) (operator.InForce, error) {
	if status.Image.FeatureLevel.Has(feature.SafeForTeams) || status.ConfigDigest == "" {
		return status.InForce, nil
	}
	var c Contents
	if _, err := c.addSupportFiles(ctx, n); err != nil {
		return operator.InForce{}, fmt.Errorf("read the node.hcl in effect: %w", err)
	}
	var nodeHCL []byte
	if i := slices.IndexFunc(c.Files, func(f File) bool { return f.Name == "node.hcl" }); i >= 0 {
		nodeHCL = c.Files[i].Content
	}
	block, _ := node.ParseOperator(nodeHCL, node.Image{})
	if block == nil {
		return operator.InForce{}, errors.New("the node has sent no node.hcl with a readable operator block")
	}
	return operator.InForce{Revoked: block.Revoked, Credentials: credential.VersionsIn(nodeHCL)}, nil
}

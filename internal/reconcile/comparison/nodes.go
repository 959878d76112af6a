package comparison

import (
	"context"
	"slices"

	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/keys"
	"github.com/strongroom/strongroom/internal/node"
)

// Applier is the provider of a cloud's group. Its files take effect through another tool, so the nodes do not show an edit.
type Applier interface {
	// Unapplied describes such an edit in a sentence, or returns "".
	Unapplied(context.Context, *clusterdir.Run) (string, error)
}

// Stays reports whether the directory describes a node, and neither the run nor the node's group replaces it.
func Stays(r *clusterdir.Run, v clusterdir.View, n clusterdir.Node) bool {
	return v.Describes(n) && !v.IsDismissed(n) && !slices.Contains(r.Options.Replace, n.Name)
}

// WithOtherImage returns the nodes for which an upgrade to an image is due.
func WithOtherImage(r *clusterdir.Run, v clusterdir.View, image clusterdir.Image) []clusterdir.Node {
	_, upgradesByReplacing := r.Provider.(Applier)
	refuseNewKeys := len(keys.WithRetiredImage(r.Dir, v)) > 0 // [keys.Tasks] asks for new machines.
	if refuseNewKeys && !upgradesByReplacing {
		return nil
	}
	return v.Select(func(n clusterdir.Node) bool { return Stays(r, v, n) && n.RootHash() != "" && !image.RunsOn(n) })
}

// WithOtherConfig returns the nodes for which a reload of node.hcl is due. A node reports only the digest of the
// file in effect, so that is compared with the digest of the file that the platform derives from the directory.
func WithOtherConfig(ctx context.Context, r *clusterdir.Run, v clusterdir.View) ([]clusterdir.Node, error) {
	var outdated []clusterdir.Node
	for _, n := range v.Select(clusterdir.Node.Answers) {
		// A node that waits for its first certificate has no node.hcl in effect yet. A relocation sends its own.
		if !Stays(r, v, n) || n.Status.ConfigDigest == "" || v.IsRelocating(n) {
			continue
		}
		wanted, err := r.Provider.NodeConfig(ctx, r, n)
		if err != nil {
			return nil, err
		}
		// A node takes the reload of an interrupted run back.
		isCurrent := node.Digest(wanted) == n.Status.ConfigDigest && !n.Status.IsReloading()
		if wanted != nil && !isCurrent {
			outdated = append(outdated, n)
		}
	}
	return outdated, nil
}

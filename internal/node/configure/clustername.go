package configure

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
)

// clusterPath contains the node id and the name of the cluster for which the node was last configured. The node needs
// it on a boot that has no usable node.hcl. Nodes of earlier releases lack the file.
const clusterPath = "/var/lib/hostcheck/cluster-name"

// recordedCluster returns the cluster's name, or "". The record ends with its node id, and thus with a reset.
func recordedCluster(root string) string {
	content, _ := text.ReadFile(filepath.Join(root, clusterPath))
	recordedID, name, _ := strings.Cut(strings.TrimSpace(string(content)), " ")
	if id, err := readNodeID(root); err != nil || id != recordedID {
		return ""
	}
	return name
}

func (r *run) recordCluster(ctx context.Context) error {
	id := r.config.Identity
	if recordedCluster(r.opts.Root) == id.ClusterName {
		return nil
	}
	record := id.NodeID + " " + id.ClusterName + "\n"
	if err := atomicfile.WriteFile(filepath.Join(r.opts.Root, clusterPath), []byte(record), 0o644, atomicfile.Durable); err != nil {
		r.opts.Log.WarnContext(ctx, "cannot record the cluster's name", "error", err) // A full disk must not keep the node down.
	}
	return nil
}

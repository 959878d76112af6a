package configure

import (
	"bytes"
	"context"
	"encoding/json"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
)

// writeUnconfigured tells the agent of a node without an identity where to push its failure. in contains what the run could read.
// The run has its own error, so a failure here is only logged.
func (o Options) writeUnconfigured(ctx context.Context, config *node.Config, in inputs) {
	if exists(o.Root, node.IdentityPath) {
		return
	}
	id := node.Identity{ClusterName: config.ClusterName, Seal: config.Identity.Seal, Telemetry: config.Telemetry}
	id.Telemetry.BasicAuth = nil
	id.NodeID, _ = readNodeID(o.Root) // A new node has none.
	// The template may be what has failed.
	id.ClusterAddr, _ = o.resolve("cluster_addr", config.ClusterAddr, node.CheckClusterURL(o.Baked.ClusterPort))
	// An otlp_ca that cannot be read is not replaced by the cluster's CA.
	from := config.TLS.CA
	id.Telemetry.OTLPCA = string(in.material.CA)
	if config.Telemetry.OTLPCAFrom != "" {
		from = config.Telemetry.OTLPCAFrom
		id.Telemetry.OTLPCA = in.telemetry.OTLPCA
	}
	if id.Telemetry.OTLPCA == "" {
		id.Telemetry.OTLPCA = string(localCertificates(ctx, o.reader(), from))
	}

	path := o.path(node.UnconfiguredPath)
	content, err := json.Marshal(id)
	// The agent starts its pushes again when the file changes, and this runs after every attempt.
	if before, _ := text.ReadFileUpTo(path, node.MaxIdentity); err == nil && !bytes.Equal(before, content) {
		err = atomicfile.WriteFile(path, content, 0o600)
	}
	if err != nil {
		o.Log.WarnContext(ctx, "cannot tell the agent the receivers of its metrics", "error", err)
	}
}

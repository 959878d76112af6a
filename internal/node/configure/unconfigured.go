package configure

import (
	"bytes"
	"context"
	"encoding/json"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
)

// writeUnconfigured tells the agent of a node without an identity where to push its failure.
// The run has its own error, so a failure here is only logged.
func (r *run) writeUnconfigured(ctx context.Context) {
	if exists(r.opts.Root, node.IdentityPath) {
		return
	}
	id := node.Identity{ClusterName: r.config.ClusterName, Seal: r.config.Identity.Seal, Telemetry: r.config.Telemetry}
	id.Telemetry.BasicAuth = nil
	id.NodeID, _ = readNodeID(r.opts.Root) // A new node has none.
	// The template may be what has failed.
	id.ClusterAddr, _ = resolve(r.opts.Resolve, "cluster_addr", r.config.ClusterAddr, node.CheckClusterURL(r.opts.Baked.ClusterPort))
	// An otlp_ca that cannot be read is not replaced by the cluster's CA.
	from := r.config.TLS.CA
	id.Telemetry.OTLPCA = string(r.in.material.CA)
	if r.config.Telemetry.OTLPCAFrom != "" {
		from = r.config.Telemetry.OTLPCAFrom
		id.Telemetry.OTLPCA = r.in.telemetry.OTLPCA
	}
	if id.Telemetry.OTLPCA == "" {
		id.Telemetry.OTLPCA = string(localCertificates(ctx, r.opts.reader(), from))
	}

	path := filepath.Join(r.opts.Root, node.UnconfiguredPath)
	content, err := json.Marshal(id)
	// The agent starts its pushes again when the file changes, and this runs after every attempt.
	if before, _ := text.ReadFileUpTo(path, node.MaxIdentity); err == nil && !bytes.Equal(before, content) {
		err = atomicfile.WriteFile(path, content, 0o600)
	}
	if err != nil {
		r.opts.Log.WarnContext(ctx, "cannot tell the agent the receivers of its metrics", "error", err)
	}
}

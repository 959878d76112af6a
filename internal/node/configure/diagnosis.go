package configure

import (
	"bytes"
	"context"
	"encoding/json"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/reference"
)

// apiZone returns the instance's zone if a destination depends on it, as only the APIs of discovery and retirement do.
func apiZone(config *node.Config, zone func() string) string {
	if config.Join.AutoJoin == "" && len(config.Retire) == 0 {
		return ""
	}
	return zone()
}

// writeDestinations leaves the list that the operation probe works from. It runs before the node connects to anything,
// because the list is needed most when a connection fails, and again with the cluster's CA certificates. A failure
// must not keep the node down, so it is only logged.
func (r *run) writeDestinations(ctx context.Context) error {
	clusterCA := r.in.material.CA
	list := node.DestinationList{Destinations: r.config.Destinations(apiZone(r.config, r.zone)), ClusterCA: string(clusterCA)}
	if clusterCA == nil {
		list.ClusterCA = string(localCertificates(ctx, r.opts.reader(), r.config.TLS.CA))
	}
	for i, d := range list.Destinations {
		list.Destinations[i].CA = string(localCertificates(ctx, r.opts.reader(), d.CAFrom))
	}
	content, err := json.Marshal(list)
	if err == nil {
		err = writeWithParents(r.opts.Root, node.DestinationsPath, content, 0o644)
	}
	if err != nil {
		r.opts.Log.WarnContext(ctx, "cannot record the destinations of node.hcl", "error", err)
	}
	return nil
}

// localCertificates reads a reference if that needs no network. [Run] reports the errors.
func localCertificates(ctx context.Context, reader reference.Reader, from node.Reference) []byte {
	if kind, _ := from.Split(); kind != "credential" && kind != "file" {
		return nil
	}
	certs, _ := reader.Certificates(ctx, from)
	return certs
}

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

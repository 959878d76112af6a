package configure

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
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
	path := filepath.Join(r.opts.Root, node.DestinationsPath)
	content, err := json.Marshal(list)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o755)
	}
	if err == nil {
		err = atomicfile.WriteFile(path, content, 0o644)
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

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

// writeDestinations leaves the list that the operation probe works from. [Run] calls it before it connects to anything,
// because the list is needed most when a connection fails, and again with the cluster's CA certificates. A failure
// must not keep the node down, so it is only logged.
func (o Options) writeDestinations(ctx context.Context, config *node.Config, zone func() string, clusterCA []byte) {
	list := node.DestinationList{Destinations: config.Destinations(apiZone(config, zone)), ClusterCA: string(clusterCA)}
	if clusterCA == nil {
		list.ClusterCA = string(localCertificates(ctx, o.reader(), config.TLS.CA))
	}
	for i, d := range list.Destinations {
		list.Destinations[i].CA = string(localCertificates(ctx, o.reader(), d.CAFrom))
	}
	path := o.path(node.DestinationsPath)
	content, err := json.Marshal(list)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o755)
	}
	if err == nil {
		err = atomicfile.WriteFile(path, content, 0o644)
	}
	if err != nil {
		o.Log.WarnContext(ctx, "cannot record the destinations of node.hcl", "error", err)
	}
}

// localCertificates reads a reference if that needs no network. [Run] reports the errors.
func localCertificates(ctx context.Context, reader reference.Reader, from node.Reference) []byte {
	if kind, _ := from.Split(); kind != "credential" && kind != "file" {
		return nil
	}
	certs, _ := reader.Certificates(ctx, from)
	return certs
}

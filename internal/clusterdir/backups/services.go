package backups

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/stores"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
)

// This file reaches the seal and the object stores of node.hcl from a workstation.

const sealStanza = `seal {{string .Type}} {
{{- range $name, $value := .Options}}
{{$name}} = {{string $value}}
{{- end}}
}
`

// cloudSeal returns the stanza and the variables with which a server on this computer uses an archive's seal. They are empty
// outside the clouds, and after an error.
func cloudSeal(ctx context.Context, r *clusterdir.Run, m snapshot.Manifest) (stanza string, login []string, err error) {
	provider, inCloud := r.Provider.(stores.CloudProvider)
	if !inCloud || m.Content.Seal == "shamir" {
		return "", nil, nil
	}
	content, err := stores.NodeConfig(ctx, r)
	if err != nil {
		return "", nil, err
	}
	var config node.Config
	file := hclfile.Decode("node.hcl", content, node.Schema(node.ImageOf(m.Server, nil)), &config)
	seal := node.ChooseSeal(config.Seals, file.Blocks("seal"))
	if seal.Type != m.Content.Seal {
		return "", nil, errors.Join(fmt.Errorf("the rehearsal has found no valid seal %q in node.hcl", m.Content.Seal), file.Err())
	}
	login, err = provider.Credentials(ctx, r)
	if err != nil {
		return "", nil, fmt.Errorf("the rehearsal cannot use the seal: %w", err)
	}
	delete(seal.Options, stores.MachineIdentity)
	rendered, err := clusterdir.RenderHCL(sealStanza, seal)
	return string(rendered), login, err
}

// InStores lists the cluster's archives in its object stores, without any node. With an error, it may still return some.
func InStores(ctx context.Context, r *clusterdir.Run) (backupfetch.Offers, error) {
	blocks, err := stores.Blocks(ctx, r)
	if err != nil {
		return nil, err
	}
	user, err := stores.User(ctx, r)
	if err != nil {
		return nil, err
	}
	state, err := observe(r, clusterdir.View{})
	if err != nil {
		return nil, err
	}
	offers, err := backupfetch.InStores(ctx, blocks, user)
	own := offers.Select(func(o backupfetch.ArchiveRef) bool {
		return o.ClusterName == r.Provider.Cluster().Name && state.isOwn(o.ClusterID)
	})
	if err == nil && len(own) == 0 && len(offers) > 0 {
		return nil, hints.With(fmt.Errorf("%s has only archives of other clusters", offers[0].Place),
			"to copy those, write the snapshot block into a file, and name that with imagebuild snapshot fetch --node-config")
	}
	return own, err
}

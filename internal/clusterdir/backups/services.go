package backups

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/node/hclfile"
	"github.com/strongroom/strongroom/internal/operate/backupfetch"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// This file reaches the seal and the object stores of node.hcl from a workstation.

// cloudProvider is a provider whose user has a login of their own, which it returns as NAME=VALUE.
type cloudProvider interface {
	Credentials(context.Context, *clusterdir.Run) ([]string, error)
}

// machineIdentity is the option that selects an identity which only the nodes have.
const machineIdentity = "client_id"

const sealStanza = `seal {{string .Type}} {
{{- range $name, $value := .Options}}
{{$name}} = {{string $value}}
{{- end}}
}
`

// cloudSeal returns the stanza and the variables with which a server on this computer uses an archive's seal. They are empty
// outside the clouds, and after an error.
func cloudSeal(ctx context.Context, r *clusterdir.Run, m snapshot.Manifest) (stanza string, login []string, err error) {
	provider, inCloud := r.Provider.(cloudProvider)
	if !inCloud || m.Content.Seal == "shamir" {
		return "", nil, nil
	}
	content, err := nodeConfig(ctx, r)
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
	delete(seal.Options, machineIdentity)
	rendered, err := clusterdir.RenderHCL(sealStanza, seal)
	return string(rendered), login, err
}

var errNoStore = errors.New("the cluster's node.hcl names no object store")

// InStores lists the cluster's archives in its object stores, without any node. With an error, it may still return some.
func InStores(ctx context.Context, r *clusterdir.Run) (backupfetch.Offers, error) {
	blocks, err := storeBlocks(ctx, r)
	if err != nil {
		return nil, err
	}
	user, err := storeUser(ctx, r)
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

// nodeConfig returns the node.hcl of the first machine, which need not exist. It may be nil.
func nodeConfig(ctx context.Context, r *clusterdir.Run) ([]byte, error) {
	location, err := r.Provider.Locate(ctx, r)
	if err != nil {
		return nil, err
	}
	first := clusterdir.Node{Node: &nodeclient.Node{}}
	if len(location.Nodes) > 0 {
		first.Address = location.Nodes[0]
		first.Name = location.Names[first.Address]
		if first.Host() == "" { // A location may leave the port out.
			first.Address = net.JoinHostPort(first.Address, strconv.Itoa(operator.DefaultPort))
		}
	}
	return r.Provider.NodeConfig(ctx, r, first)
}

func storeBlocks(ctx context.Context, r *clusterdir.Run) ([]node.SnapshotSink, error) {
	content, err := nodeConfig(ctx, r)
	if err != nil {
		return nil, err
	}
	if content == nil {
		return nil, hints.With(errors.New("the cluster's node.hcl is not known, and so neither is its object store"),
			"write its snapshot block into a file, and name that with imagebuild snapshot fetch --node-config")
	}
	settings, err := node.ParseSnapshot("node.hcl", content)
	if err != nil {
		return nil, err
	}
	var blocks []node.SnapshotSink
	for _, block := range settings.Sinks {
		if block.Type != "file" {
			delete(block.Options, machineIdentity)
			blocks = append(blocks, block)
		}
	}
	if len(blocks) == 0 {
		return nil, errNoStore
	}
	return blocks, nil
}

// storeUser prefers the credentials that the directory provides to those of the environment.
func storeUser(ctx context.Context, r *clusterdir.Run) (snapshot.User, error) {
	variables, err := storeKeys(r)
	if err != nil {
		return snapshot.User{}, err
	}
	if provider, inCloud := r.Provider.(cloudProvider); inCloud {
		login, err := provider.Credentials(ctx, r)
		if err != nil {
			return snapshot.User{}, err
		}
		maps.Copy(variables, byName(login))
	}
	if len(variables) == 0 {
		variables = byName(os.Environ())
	}
	ca, err := text.ReadFile(r.Dir.Path(clusterdir.ClusterCA))
	return snapshot.User{CAs: ca, Getenv: func(name string) string { return variables[name] }}, err
}

// storeKeys returns the keys of the S3 store that init was given, if there is one.
func storeKeys(r *clusterdir.Run) (map[string]string, error) {
	variables := map[string]string{}
	for name, file := range map[string]string{
		"AWS_ACCESS_KEY_ID":     clusterdir.KeysDir + "/backup-access.age",
		"AWS_SECRET_ACCESS_KEY": clusterdir.KeysDir + "/backup-secret.age",
	} {
		if _, err := os.Stat(r.Dir.Path(file)); err != nil {
			continue
		}
		value, err := r.Access.ReadSecret(file)
		if err != nil {
			return nil, err
		}
		variables[name] = strings.TrimSpace(string(value))
	}
	return variables, nil
}

func byName(environment []string) map[string]string {
	variables := map[string]string{}
	for _, variable := range environment {
		name, value, _ := strings.Cut(variable, "=")
		variables[name] = value
	}
	return variables
}

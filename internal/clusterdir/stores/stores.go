// Package stores reaches the object stores of a cluster's node.hcl from a workstation.
package stores

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/base/text"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
	"github.com/strongroom/strongroom/internal/cluster/snapshot"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
)

// CloudProvider is a provider whose user has a login of their own, which it returns as NAME=VALUE.
type CloudProvider interface {
	Credentials(context.Context, *clusterdir.Run) ([]string, error)
}

// MachineIdentity is the option that selects an identity which only the nodes have.
const MachineIdentity = "client_id"

// ErrNone means that the cluster keeps its backups only in files.
var ErrNone = errors.New("the cluster's node.hcl names no object store")

// ErrUnknown means that Terraform has not rendered a node.hcl yet.
var ErrUnknown = errors.New("the cluster's node.hcl is not known, and so neither is its object store")

// Open returns the object stores of node.hcl. It sends them no request.
func Open(ctx context.Context, r *clusterdir.Run) ([]objectstore.Store, error) {
	blocks, err := Blocks(ctx, r)
	if err != nil {
		return nil, err
	}
	user, err := User(ctx, r)
	if err != nil {
		return nil, err
	}
	var all []objectstore.Store
	for _, block := range blocks {
		store, err := user.Open(block)
		if err != nil {
			return nil, fmt.Errorf("open %s: %w", block.Name(), err)
		}
		all = append(all, failFast{store, r.StoreTimeouts()})
	}
	return all, nil
}

// inventoryProvider describes its machines even while it cannot locate them, as a lab that is off.
type inventoryProvider interface {
	ForNewMachines(*clusterdir.Run) (*inventory.Inventory, error)
}

// NodeConfig returns the node.hcl of the first machine, which need not exist. It may be nil.
func NodeConfig(ctx context.Context, r *clusterdir.Run) ([]byte, error) {
	if provider, hasInventory := r.Provider.(inventoryProvider); hasInventory {
		inv, err := provider.ForNewMachines(r)
		if err != nil {
			return nil, err
		}
		return inv.Machines[0].NodeHCL, nil
	}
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

// Blocks returns the object stores of node.hcl.
func Blocks(ctx context.Context, r *clusterdir.Run) ([]node.SnapshotSink, error) {
	content, err := NodeConfig(ctx, r)
	if err != nil {
		return nil, err
	}
	if content == nil {
		return nil, hints.With(ErrUnknown,
			"write its snapshot block into a file, and name that with imagebuild snapshot fetch --node-config")
	}
	settings, err := node.ParseSnapshot("node.hcl", content)
	if err != nil {
		return nil, err
	}
	var blocks []node.SnapshotSink
	for _, block := range settings.Sinks {
		if block.Type != "file" {
			delete(block.Options, MachineIdentity)
			blocks = append(blocks, block)
		}
	}
	if len(blocks) == 0 {
		return nil, ErrNone
	}
	return blocks, nil
}

// User prefers the credentials that the directory provides to those of the environment.
func User(ctx context.Context, r *clusterdir.Run) (snapshot.User, error) {
	variables, err := storeKeys(r)
	if err != nil {
		return snapshot.User{}, err
	}
	if provider, inCloud := r.Provider.(CloudProvider); inCloud {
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
	return snapshot.User{CAs: slices.Concat(ca, r.StoreCAs), Getenv: func(name string) string { return variables[name] }}, err
}

// The credentials with which the nodes sign their requests to an S3 store.
const (
	accessCredential = "strongroom.snapshot.access"
	secretCredential = "strongroom.snapshot.secret"
)

// storeKeys returns the nodes' keys for an S3 store, or none unless the directory contains both.
func storeKeys(r *clusterdir.Run) (map[string]string, error) {
	variables := map[string]string{}
	files := map[string]string{
		"AWS_ACCESS_KEY_ID":     cmp.Or(fileOf(r, accessCredential), clusterdir.StoreAccessKey),
		"AWS_SECRET_ACCESS_KEY": cmp.Or(fileOf(r, secretCredential), clusterdir.StoreSecretKey),
	}
	for _, file := range files {
		if _, err := os.Stat(r.Dir.Path(file)); err != nil {
			return variables, nil
		}
	}
	for name, file := range files {
		value, err := r.Access.ReadSecret(file)
		if err != nil {
			return nil, err
		}
		variables[name] = strings.TrimSpace(string(value))
	}
	return variables, nil
}

// Credential returns the value of a credential that the directory stores encrypted, or nil.
func Credential(r *clusterdir.Run, name string) ([]byte, error) {
	file := fileOf(r, name)
	if file == "" {
		return nil, nil
	}
	return r.Access.ReadSecret(file)
}

// fileOf returns the name of the encrypted file in the directory from which the inventory takes a credential, or "".
func fileOf(r *clusterdir.Run, credential string) string {
	provider, hasInventory := r.Provider.(inventoryProvider)
	if !hasInventory {
		return ""
	}
	inv, err := provider.ForNewMachines(r)
	if err != nil {
		return "" // Blocks reports it.
	}
	for _, entry := range slices.Concat(inv.Machines[0].Credentials, inv.Credentials) {
		path, found := strings.CutPrefix(entry, credential+"=")
		name := clusterdir.KeysDir + "/" + filepath.Base(path)
		if found && path == r.Dir.Path(name) && filepath.Ext(path) == ".age" {
			return name
		}
	}
	return ""
}

func byName(environment []string) map[string]string {
	variables := map[string]string{}
	for _, variable := range environment {
		name, value, _ := strings.Cut(variable, "=")
		variables[name] = value
	}
	return variables
}

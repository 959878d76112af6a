// Package stores reaches the object stores of a cluster's node.hcl from a workstation.
package stores

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/cloud/objectstore"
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

// InventoryProvider describes its machines even while it cannot locate them, as a lab that is off.
type InventoryProvider interface {
	ForNewMachines(*clusterdir.Run) (*inventory.Inventory, error)
}

// NodeConfig returns the node.hcl of the first machine, which need not exist. It may be nil.
func NodeConfig(ctx context.Context, r *clusterdir.Run) ([]byte, error) {
	if provider, hasInventory := r.Provider.(InventoryProvider); hasInventory {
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

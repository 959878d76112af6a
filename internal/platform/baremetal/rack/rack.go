// Package rack takes the machines of an inventory from empty disks to members of a cluster, and back.
//
// A machine boots the installer of a netboot bundle. The installer asks this package's server for its disk, writes
// the image, and then fetches its seed: node.hcl and the credentials, signed. It keeps the seed in a partition, so the
// node never needs the server again. internal/node/install has the installer and the protocol.
//
// Nothing is destroyed on the inventory's word alone. identity.go compares the hardware with the records before a power
// cut. The installer then reports what is on the disk and waits, and disk.go decides whether it may go on.
//
// Each run looks at the BMCs and the nodes, and does what is missing. Only what cannot be seen is recorded, above all
// that a machine has received its secrets.
package rack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/agent/operator"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/clusterdir/inventory"
	"github.com/strongroom/strongroom/internal/node/validate"
	"github.com/strongroom/strongroom/internal/operate/nodeclient"
	"github.com/strongroom/strongroom/internal/platform"
)

// Rack acts on the machines of an inventory.
type Rack struct {
	Inventory *inventory.Inventory // that has been checked against Image
	Image     validate.Image
	RootHash  string // of the image
	// Dir is the cluster's directory if imagebuild up is the caller, and empty otherwise. Only hints depend on it.
	Dir clusterdir.Directory
	// Bundle returns the folder of the netboot bundle to serve in place of the baked one. It may be nil.
	Bundle func(ctx context.Context, baked string) (string, error)
	// Ask requests the status of the node at an address. See [Rack.Use].
	Ask func(ctx context.Context, address string) (operator.NodeStatus, error)
	// Node returns the client of that node. It serves for certificates and key shares.
	Node func(address string) (*nodeclient.Node, error)
	// Guard decides whether a machine may be erased. Without it, only an [Erasure] with Abandon succeeds, and the caller must
	// have saved what the disk holds.
	Guard platform.Guard
	// Say shows a printable sentence about a machine, or about the rack if the name is empty. Calls may overlap.
	Say    func(name, sentence string)
	Limits Limits
	// HandsOver ends the work on a machine when its node answers and has a certificate. The caller waits for the cluster.
	HandsOver bool

	// A model of a rack sets these in place of Redfish and of the servers' ports.
	connect func(context.Context, *inventory.Machine) (controller, error)
	listen  func(*server) error
	// A test on the real clock sets this in place of half of Limits.Wait.
	patience func(bootMethod) time.Duration
}

// Limits bound a run.
type Limits struct {
	Parallel int           // installations at the same time
	Wait     time.Duration // for a machine that makes no progress
	Grace    time.Duration // for the installer of an interrupted run to call again
	Quorum   time.Duration // until the cluster can lose a member, or accepts a login
	Pace     time.Duration // between two looks at a node
}

// DefaultLimits suit physical machines, whose firmware may take ten minutes. An installer calls at least every 90
// seconds.
func DefaultLimits() Limits {
	return Limits{Parallel: 10, Wait: 30 * time.Minute, Grace: 2 * time.Minute, Quorum: time.Minute, Pace: 5 * time.Second}
}

// Use makes the rack reach its nodes through the operator's API.
func (r *Rack) Use(s *nodeclient.Session) {
	r.Node = func(address string) (*nodeclient.Node, error) {
		nodes, err := s.Nodes(address)
		if err != nil {
			return nil, err
		}
		return nodes[0], nil
	}
	r.Ask = func(ctx context.Context, address string) (operator.NodeStatus, error) {
		n, err := r.Node(address)
		if err != nil {
			return operator.NodeStatus{}, err
		}
		return nodeclient.Status(ctx, n)
	}
}

// APIPort is the port of the server's API on the image's nodes.
func (r *Rack) APIPort() int {
	port, _ := strconv.Atoi(r.Image.Parameters["api_port"])
	return cmp.Or(port, 8200)
}

// each calls f for all machines at once. The error names each machine for which f has failed.
func each(machines []*machine, f func(*machine) error) error {
	errs := make([]error, len(machines))
	var group sync.WaitGroup
	for i, m := range machines {
		group.Go(func() {
			if err := f(m); err != nil {
				errs[i] = fmt.Errorf("%s: %w", m.Name, err)
			}
		})
	}
	group.Wait()
	return errors.Join(errs...)
}

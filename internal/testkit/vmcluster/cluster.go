// Package vmcluster runs a Raft cluster of virtual machines inside a boot test, which holds its root token.
package vmcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/image"
	"github.com/strongroom/strongroom/internal/node/reference"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

// ClusterOptions of [NewCluster].
type ClusterOptions struct {
	Image       string // output directory of a bake
	Nodes       int    // default 3
	Seal        string // "shamir" (the default; the lab unseals) or "transit"
	VaultBinary string // for the transit seal: the server that provides it
	Dir         string // for disks, console logs and the transit server; the caller removes it
	MemoryMiB   int    // of each node; default 1536
	CPUs        int    // of each node; default 2; an emulated machine may get fewer
	// Boots limits how many nodes boot at once; default all with KVM, and one for each processor of the host without.
	Boots   int
	Timeout time.Duration // of a boot to its verdict, and of a join; default 15 minutes
	Blocks  []string      // further blocks of every node's node.hcl
	// PerformanceMultiplier is Raft's performance_multiplier, 1 to 10; default 5 without KVM, and the image's own with it.
	PerformanceMultiplier int
	// Operator turns the operator's API on, and boots a machine again when its guest reboots. See [Cluster.Access].
	Operator bool
	// TPM gives each machine a TPM.
	TPM bool
	// Prepare may change the credentials of a node, for tests of failures.
	Prepare func(name string, credentials []qemu.Credential) ([]qemu.Credential, error)
	// Disks has the disk images of nodes that boot another one than Image, by name.
	Disks map[string]string
	// Netboot has the nodes that boot over the network, by name. Each has an empty disk with the serial number "data".
	Netboot map[string]network.Boot
	Log     *slog.Logger
}

// Seal types.
const (
	SealShamir  = "shamir"
	SealTransit = "transit"
)

// Cluster is a Raft cluster of nodes on one network.
type Cluster struct {
	options   ClusterOptions
	manifest  *image.Result
	disk      string
	services  imagelab.Services
	authority *imagelab.Authority
	network   *network.Network
	transit   *imagelab.Transit // nil: shamir
	operators imagelab.Operators
	proxy     string // URL
	boots     chan struct{}
	ctx       context.Context // terminates the machines
	cancel    context.CancelFunc
	unsealing sync.WaitGroup

	members []*Member // in the order of their numbers

	mu   sync.Mutex
	keys Keys
}

// Keys are the secrets of a cluster, empty until it is initialised.
type Keys struct {
	RootToken   reference.Secret
	UnsealKey   reference.Secret // base64; with a shamir seal
	RecoveryKey reference.Secret // base64; with any other seal
}

// Initialised reports whether the cluster has keys yet.
func (k Keys) Initialised() bool { return len(k.RootToken.Reveal()) > 0 }

// NewCluster prepares a cluster. Its machines boot with Up or Start, and run until Close or the end of ctx.
func NewCluster(ctx context.Context, o ClusterOptions) (_ *Cluster, err error) {
	o.Nodes = cmp.Or(o.Nodes, 3)
	o.Seal = cmp.Or(o.Seal, SealShamir)
	o.MemoryMiB = cmp.Or(o.MemoryMiB, 1536)
	o.Timeout = cmp.Or(o.Timeout, 15*time.Minute)
	if o.Boots == 0 {
		o.Boots = runtime.NumCPU()
		if qemu.KVMUsable() {
			o.Boots = o.Nodes
		}
	}
	c := &Cluster{options: o, boots: make(chan struct{}, o.Boots)}
	c.ctx, c.cancel = context.WithCancel(ctx)
	defer func() {
		if err != nil {
			c.Close()
		}
	}()
	if c.manifest, err = imagelab.ReadManifest(filepath.Join(o.Image, image.ManifestName)); err != nil {
		return nil, err
	}
	if c.disk, err = imagelab.DiskOf(o.Image); err != nil {
		return nil, err
	}
	if c.services, err = imagelab.ServicesOf(c.manifest.Parameters); err != nil {
		return nil, err
	}
	if c.authority, err = imagelab.NewAuthority(); err != nil {
		return nil, err
	}
	if c.network, err = network.New(o.Log); err != nil {
		return nil, err
	}
	if o.Operator {
		if err := c.startOperators(); err != nil {
			return nil, err
		}
	}
	if o.Seal == SealTransit {
		if c.transit, err = imagelab.StartTransit(ctx, filepath.Join(o.Dir, "transit"), o.VaultBinary, c.authority); err != nil {
			return nil, err
		}
		if err := c.network.Expose(imagelab.TransitPort, c.transit.Address); err != nil {
			return nil, err
		}
	}
	for i := range o.Nodes {
		name := fmt.Sprintf("node-%d", i+1)
		lease, err := c.network.Lease(name, c.services.API)
		if err != nil {
			return nil, err
		}
		c.members = append(c.members, &Member{cluster: c, name: name, lease: lease, uuid: qemu.NewUUID(), dir: filepath.Join(o.Dir, name), decided: make(chan struct{})})
	}
	return c, nil
}

// Options returns the options of the cluster, with their defaults.
func (c *Cluster) Options() ClusterOptions { return c.options }

// Authority returns the CA that issues the certificates of the nodes.
func (c *Cluster) Authority() *imagelab.Authority { return c.authority }

// Transit returns the server that provides the seal, or nil if the seal is shamir.
func (c *Cluster) Transit() *imagelab.Transit { return c.transit }

// Network is the network of the nodes.
func (c *Cluster) Network() *network.Network { return c.network }

// CA are the CA certificates that clients trust, in PEM.
func (c *Cluster) CA() []byte { return c.authority.Bundle() }

// Services are the ports of the nodes.
func (c *Cluster) Services() imagelab.Services { return c.services }

// Names lists the nodes.
func (c *Cluster) Names() []string {
	var names []string
	for _, m := range c.members {
		names = append(names, m.name)
	}
	return names
}

// UnknownNodeError means that the lab has no node of that name.
type UnknownNodeError struct {
	Name  string
	Known []string
}

func (e *UnknownNodeError) Error() string {
	return fmt.Sprintf("unknown node %q, want one of %s", e.Name, strings.Join(e.Known, ", "))
}

// Members returns all nodes in the order of their numbers, whether they run or not.
func (c *Cluster) Members() []*Member { return c.members }

// Member returns the node of that name.
func (c *Cluster) Member(name string) (*Member, error) {
	for _, m := range c.members {
		if m.name == name {
			return m, nil
		}
	}
	return nil, &UnknownNodeError{name, c.Names()}
}

// Node returns a running node; nil when it is down.
func (c *Cluster) Node(name string) *imagelab.Node {
	if m, err := c.Member(name); err == nil {
		return m.Running()
	}
	return nil
}

// Blocks are the blocks of node.hcl for a member of this cluster.
func (c *Cluster) Blocks() []string {
	join := "join {\n"
	for _, m := range c.members {
		join += fmt.Sprintf("  leader {\n    address = \"https://%s:%d\"\n  }\n", m.Lease().Host(), c.services.API)
	}
	blocks := []string{join + "}\n", "auth \"cert\" {\n  mount = \"cert\"\n  role  = \"" + AgentRole + "\"\n}\n"}
	if c.transit != nil {
		blocks = append(blocks, c.transit.Block())
	}
	if c.operators.CA != nil {
		blocks = append(blocks, OperatorBlock())
	}
	multiplier := c.options.PerformanceMultiplier
	if multiplier == 0 && !qemu.KVMUsable() {
		multiplier = 5 // an emulated leader is slow to send heartbeats; 5 is the servers' own default, for the smallest machines
	}
	if multiplier != 0 {
		blocks = append(blocks, fmt.Sprintf("raft {\n  performance_multiplier = \"%d\"\n}\n", multiplier))
	}
	return append(blocks, c.options.Blocks...)
}

// Up boots every node, initialises the first whose verdict is pass, and waits until the others that pass have joined. The status shows the
// verdict of those that do not.
func (c *Cluster) Up(ctx context.Context) error {
	var group sync.WaitGroup
	failures := make([]error, len(c.members))
	for i, m := range c.members {
		group.Go(func() {
			if err := c.Start(ctx, m.name); err != nil {
				failures[i] = fmt.Errorf("%s: %w", m.name, err)
			}
		})
	}
	// The first node is initialised as soon as it has passed, while others may still boot.
	initialised := make(chan error, 1)
	go func() { initialised <- c.initialiseFirst(ctx) }()
	group.Wait()
	if err := errors.Join(failures...); err != nil {
		return err
	}
	if err := <-initialised; err != nil {
		return err
	}
	return c.AwaitMembers(ctx, c.passing()...)
}

// passing are the nodes whose verdict is pass.
func (c *Cluster) passing() []string {
	var names []string
	for _, m := range c.members {
		if m.Passed() {
			names = append(names, m.name)
		}
	}
	return names
}

// initialiseFirst waits for a node that passes, and initialises the cluster on it.
func (c *Cluster) initialiseFirst(ctx context.Context) error {
	for _, m := range c.members {
		select {
		case <-m.decided:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if m.Passed() {
			return c.initialise(ctx, m)
		}
	}
	return hints.With(errors.New("initialise the cluster: no node has the verdict pass"), "`imagebuild prove` shows the report of one node")
}

// Start boots a node, on the disk of its last boot if there was one, and waits for its verdict, which need not be pass.
func (c *Cluster) Start(ctx context.Context, name string) error {
	m, err := c.Member(name)
	if err != nil {
		return err
	}
	select {
	case c.boots <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-c.boots }()
	if err := m.start(ctx); err != nil {
		return err
	}
	return m.awaitVerdict(ctx)
}

// Kill terminates a node like a power cut. Its disk stays.
func (c *Cluster) Kill(name string) error {
	m, err := c.Member(name)
	if err != nil {
		return err
	}
	return m.stop((*imagelab.Node).Kill)
}

// PowerOff presses a node's power button and waits until the guest has shut down.
func (c *Cluster) PowerOff(ctx context.Context, name string) error {
	m, err := c.Member(name)
	if err != nil {
		return err
	}
	return m.stop(func(n *imagelab.Node) error {
		ctx, cancel := context.WithTimeout(ctx, imagelab.PowerOffTimeout)
		defer cancel()
		if _, err := n.PowerOff(ctx); err != nil {
			return err
		}
		return n.Close()
	})
}

// Replace terminates a node, removes it from the Raft configuration, and boots a new one under its name, with an empty disk, another firmware
// UUID, and so another node id.
func (c *Cluster) Replace(ctx context.Context, name string) error {
	m, err := c.Member(name)
	if err != nil {
		return err
	}
	if m.Running() != nil {
		if err := m.stop((*imagelab.Node).Kill); err != nil {
			return err
		}
	}
	if err := c.removePeer(ctx, m); err != nil {
		return err
	}
	m.reset()
	return c.Start(ctx, name)
}

// Close terminates every machine and the network. Disks and console logs stay in the directory.
func (c *Cluster) Close() error {
	c.cancel()
	var failures []error
	for _, m := range c.members {
		var down *DownError
		if err := m.stop((*imagelab.Node).Kill); err != nil && !errors.As(err, &down) {
			failures = append(failures, err)
		}
	}
	c.unsealing.Wait()
	if c.transit != nil {
		c.transit.Close()
	}
	if c.network != nil {
		c.network.Close()
	}
	return errors.Join(failures...)
}

// Package emptyrack simulates a rack as it is delivered: machines that are off, with empty disks, each with a BMC.
//
// The process's own network namespace becomes a host on the machines' network. So `imagebuild rack` runs there exactly
// as it does in a data centre, with real sockets.
package emptyrack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"path/filepath"

	"github.com/strongroom/strongroom/internal/operate/redfish"
	"github.com/strongroom/strongroom/internal/platform/lab/bmc"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/lab/qemu"
)

const (
	// Interface is this host's interface on the machines' network.
	Interface = "lab0"
	// DiskSerial is the serial number of each machine's disk, which is /dev/disk/by-id/virtio-system in the machine.
	DiskSerial = "system"
	// MostMachines is the number of addresses for BMCs.
	MostMachines = 15

	// apiPort is the port in the machines' SRV records.
	apiPort = 8200
)

// firstBMC is the address of the first machine's BMC.
var firstBMC = netip.MustParseAddr("10.0.2.11")

// Options describe a rack.
type Options struct {
	Machines     int
	Dir          string // an existing directory for disks and consoles
	Architecture string // default amd64
	MemoryMiB    int    // default 2048
	DiskBytes    int64  // default 16 GiB; only what is written takes space
	NativeBlocks bool   // the disks have blocks of 4,096 bytes
	TPM          bool
	Without      []bmc.Feature
	BMCs         []bmc.Personality // of the machines in turn; empty: the standard
	Password     string            // of all BMCs; default: a random one for each
	Log          *slog.Logger
}

// Rack is a running rack.
type Rack struct {
	Network  *network.Network // its DHCP server names no boot files
	Address  netip.Addr       // of Interface
	Machines []*Machine
}

// Start creates a rack. The process must be in a network namespace of its own. The caller closes the rack.
func Start(ctx context.Context, o Options) (_ *Rack, err error) {
	if o.Machines < 1 || o.Machines > MostMachines {
		return nil, fmt.Errorf("a rack has 1 to %d machines, not %d", MostMachines, o.Machines)
	}
	o.Log, o.DiskBytes = cmp.Or(o.Log, slog.New(slog.DiscardHandler)), cmp.Or(o.DiskBytes, 16<<30)
	r := &Rack{}
	if r.Network, err = network.New(o.Log); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			r.Close()
		}
	}()
	for i, address := 1, firstBMC; i <= o.Machines; i, address = i+1, address.Next() {
		if err := r.add(ctx, fmt.Sprint("node-", i), address, o); err != nil {
			return nil, err
		}
	}
	host, err := r.Network.Lease("admin", 0)
	if err != nil {
		return nil, err
	}
	r.Address = host.Address
	if err := r.Network.Plug(Interface, host); err != nil {
		return nil, err
	}
	return r, nil
}

func (r *Rack) add(ctx context.Context, name string, bmcAddress netip.Addr, o Options) error {
	lease, err := r.Network.Lease(name, apiPort)
	if err != nil {
		return err
	}
	m := &Machine{Name: name, MAC: lease.MAC[:], Address: lease.Address, ConsoleLog: filepath.Join(o.Dir, name+".log"),
		ctx: ctx, lease: lease, medium: filepath.Join(o.Dir, name+".iso"),
		config: qemu.Config{Name: name, Architecture: o.Architecture, Network: r.Network, UUID: qemu.NewUUID(),
			MemoryMiB: o.MemoryMiB, Watchdog: true, Forwards: []int{}, Dir: filepath.Join(o.Dir, name), Log: o.Log}}
	if m.Disk, err = qemu.NewEmptyDisk(ctx, o.Dir, DiskSerial, o.DiskBytes); err != nil {
		return err
	}
	m.Disk.Native = o.NativeBlocks
	if o.TPM {
		if m.config.TPM, err = qemu.NewTPM(o.Dir); err != nil {
			return err
		}
	}
	listener, err := r.Network.Listen(netip.AddrPortFrom(bmcAddress, 443))
	if err != nil {
		return err
	}
	config := bmc.Config{Machine: m, Name: name, UUID: m.config.UUID, MAC: m.MAC, Without: o.Without, DiskBytes: o.DiskBytes}
	if len(o.BMCs) > 0 {
		config.Personality = o.BMCs[len(r.Machines)%len(o.BMCs)]
	}
	m.server, err = bmc.Serve(listener, config)
	if err != nil {
		return err
	}
	m.Password = cmp.Or(o.Password, m.server.Password)
	m.server.Password = m.Password
	m.BMC = m.server.Client
	m.BMC.Password = redfish.Password(m.Password)
	m.BMC.Address = bmcAddress.String()
	r.Machines = append(r.Machines, m)
	return nil
}

// Close cuts the power of all machines and removes the network. The files in Options.Dir stay.
func (r *Rack) Close() error {
	var errs []error
	for _, m := range r.Machines {
		errs = append(errs, m.server.Close())
		m.Stop()
	}
	return errors.Join(append(errs, r.Network.Close())...)
}

package lab

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/base/hints"
	"github.com/strongroom/strongroom/internal/clusterdir"
	"github.com/strongroom/strongroom/internal/platform"
	"github.com/strongroom/strongroom/internal/platform/lab/hypervisor"
	"github.com/strongroom/strongroom/internal/platform/lab/imagelab"
	"github.com/strongroom/strongroom/internal/platform/lab/network"
	"github.com/strongroom/strongroom/internal/platform/vm"
)

// driver implements [vm.Hypervisor].
type driver struct {
	engine
	lab hypervisor.Lab
}

func (d driver) State(ctx context.Context, m vm.Machine) (platform.Power, error) {
	exists, err := d.lab.Has(m.Label)
	if !exists {
		return platform.Absent, err
	}
	status, err := d.lab.Status(ctx)
	if slices.Contains(status.On, m.Label) {
		return platform.On, nil
	}
	return platform.Off, err
}

func (d driver) Restarts(ctx context.Context, m vm.Machine) (int, error) {
	status, err := d.lab.Status(ctx)
	return status.Restarts[m.Label], err
}

func (d driver) Create(ctx context.Context, r *clusterdir.Run, m vm.Machine, seed []byte) ([]clusterdir.Task, error) {
	folder, err := filepath.Abs(r.Dir.Path(clusterdir.ImageDir))
	if err != nil {
		return nil, err
	}
	image, err := imagelab.DiskOf(folder)
	if err != nil {
		return nil, err
	}
	if err := d.create(ctx, m.Label, image, seed); err != nil {
		return nil, err
	}
	return nil, d.SwitchOn(ctx, r, m)
}

func (d driver) SwitchOn(ctx context.Context, r *clusterdir.Run, m vm.Machine) error {
	return d.start(ctx, r, m, false)
}

func (d driver) start(ctx context.Context, r *clusterdir.Run, m vm.Machine, withoutSeed bool) error {
	placed, err := place(m)
	if err != nil {
		return err
	}
	placed.WithoutSeed = withoutSeed
	placed.Alone = r.Provider.Cluster().Size == 1
	return d.lab.SwitchOn(ctx, placed, d.launch, r.Program, "lab", "serve", string(d.lab))
}

func (driver) CanReseed() bool { return true }

func (d driver) Reseed(ctx context.Context, r *clusterdir.Run, m vm.Machine, seed []byte) ([]clusterdir.Task, error) {
	if err := d.lab.Reseed(ctx, m.Label, seed); err != nil {
		return nil, err
	}
	return nil, d.SwitchOn(ctx, r, m)
}

func (d driver) Reserve(ctx context.Context, m vm.Machine) error {
	placed, err := place(m)
	if err != nil {
		return err
	}
	_, err = d.lab.Send(ctx, hypervisor.Request{Verb: hypervisor.Reserve, Machine: placed})
	return err
}

func (d driver) Destroy(ctx context.Context, _ *clusterdir.Run, m vm.Machine) ([]clusterdir.Task, error) {
	return nil, d.lab.Destroy(ctx, m.Label)
}

func (driver) Tidy(vm.Machine) error { return nil }

func (d driver) Console(m vm.Machine) string { return d.lab.Console(m.Label) }

func place(m vm.Machine) (hypervisor.Machine, error) {
	address, err := netip.ParseAddr(m.Address)
	if err != nil || !network.Machines.Contains(address) {
		return hypervisor.Machine{}, hints.With(fmt.Errorf("%s is not an address of the lab's machines", m.Address),
			"choose one in "+network.Machines.String())
	}
	mac, err := net.ParseMAC(m.MAC)
	if err != nil {
		return hypervisor.Machine{}, err
	}
	return hypervisor.Machine{Name: m.Label, Address: address, MAC: network.MAC(mac)}, nil
}
